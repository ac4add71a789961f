// An app that finds the members through the API of Kubernetes, and prints the register "lamp".
// usage: app HOST SECRET    HOST: its own address. SECRET: the directory with its certificate.
using Akka.Discovery.KubernetesApi;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Hosting;

var settings = $$"""
    akka.remote.dot-netty.tcp { hostname = "{{args[0]}}", enable-ssl = on, ssl.certificate.path = "{{args[1]}}" }
    akka.loggers = ["Akka.Event.DefaultLogger"]
    paxos.tls.authority = "{{args[1]}}/ca.crt"
    paxos.client.operation-timeout = 60s
    """;
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddPaxos().AddAkka("app", akka => akka
    .AddHocon(settings, HoconAddMode.Prepend)
    .WithKubernetesDiscovery(discovery => discovery.PodNamespace = "paxos")
    .WithPaxosClient(options => options.Discovery = new() { Method = "kubernetes-api", ServiceName = "paxos", PortName = "nodes" }));
using var host = builder.Build();
await host.StartAsync();
Console.WriteLine($"lamp={(await host.Services.GetRequiredService<IPaxos>().Register<string>("lamp").ReadAsync())?.Value}");
await host.StopAsync();
