# Builds an image with the programs paxos and paxosctl. Run this in the root of the repository:
#   docker build -f docs/operations/deploy/Dockerfile -t paxos .
# docs/operations/production.md shows how to start a node with it.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
RUN apt-get update && apt-get install -y --no-install-recommends gcc libc6-dev
COPY . /source
RUN dotnet publish /source/src/Paxos.Node -c Release --self-contained -o /app
RUN dotnet publish /source/src/Paxos.Ctl -o /native && cp /native/paxosctl /app

FROM mcr.microsoft.com/dotnet/runtime-deps:11.0
COPY --from=build /app /app
RUN install -d -o $APP_UID -m 700 /data
USER $APP_UID
VOLUME /data
EXPOSE 4053 8080
ENV PAXOS__DATA_DIR=/data PAXOS__LOG_FORMAT=json
ENTRYPOINT ["/app/paxos", "node"]
CMD ["--bind", "0.0.0.0:4053", "--http", "0.0.0.0:8080"]
