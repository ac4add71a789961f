using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Paxos.Node.Tests.Http;

/// <summary>By default, Kestrel and the router treat many different paths as equal. The node must not.</summary>
public sealed class RoutingTests : RegisterServer
{
    [Theory]
    [InlineData("GET /v1/status", 200)]
    [InlineData("GET http://localhost/v1/status", 200)]
    [InlineData("GET /v1/status/", 404)]
    [InlineData("GET /V1/Status", 404)]
    [InlineData("GET /v1/%73tatus", 404)]
    [InlineData("GET /v1//status", 404)]
    [InlineData("GET /page/../v1/status", 404)]
    [InlineData("GET /v1/decisions", 404)]
    [InlineData("GET //", 404)]
    [InlineData("OPTIONS *", 404)]
    [InlineData("PUT /v1/Registers/a", 404)]
    [InlineData("GET /v1/registers/", 400)]
    [InlineData("GET /v1/registers/../status", 400)]
    [InlineData("PUT /v1/registers/a/../b", 400)]
    [InlineData("PUT /v1/registers//a", 400)]
    [InlineData("PUT /v1/registers/a/", 400)]
    [InlineData("PATCH /v1/registers/a/", 400)]
    [InlineData("PATCH /v1/registers/a", 405)]
    [InlineData("PUT /v1/registers", 405)]
    public async Task The_router_matches_the_raw_path_exactly(string request, int status)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(Server.Url).Port);
        await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{request} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"));
        using var reader = new StreamReader(socket.GetStream());
        var response = await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(60));

        Assert.StartsWith($"HTTP/1.1 {status}", response);
        Assert.Equal(status != 200, response.Contains("application/problem+json", StringComparison.Ordinal));
    }
}
