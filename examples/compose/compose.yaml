# drover in front of Ollama.  See "Containers" in docs/packaging.md.
services:
  ollama:
    image: ${OLLAMA_IMAGE:-docker.io/ollama/ollama}
    restart: unless-stopped
    volumes:
      - models:/models
    environment:
      OLLAMA_MODELS: /models

  drover:
    image: localhost/drover:latest
    # The host name is the node's name, so it must not change.
    hostname: drover
    restart: unless-stopped
    depends_on:
      - ollama
    ports:
      - 127.0.0.1:11435:11435
    volumes:
      - ./drover.conf:/etc/drover/drover.conf:ro,z
      - state:/var/lib/drover

volumes:
  models:
  state:
