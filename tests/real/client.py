"""An HTTP client for the checks in this folder."""
import json
import urllib.error
import urllib.request

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def send(url, path, body=None, media="application/json", key=None):
    """Send a GET, or a POST of bytes or JSON.  Return the open response,
    whatever its status."""
    if isinstance(body, dict):
        body = json.dumps(body).encode()
    request = urllib.request.Request(url + path, body, {"Content-Type": media})
    if key:
        request.add_header("Authorization", "Bearer " + key)
    try:
        return opener.open(request, timeout=600)
    except urllib.error.HTTPError as error:
        return error
