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
    # The default of 10 s would cut responses, and can kill droverd before it
    # has recorded an orderly shutdown.
    stop_grace_period: 60s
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
