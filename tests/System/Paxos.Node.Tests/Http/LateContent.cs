using System.Net;
using System.Text;

namespace Paxos.Node.Tests.Http;

/// <summary>A body that is sent only after something else has happened.</summary>
internal sealed class LateContent(Func<Task> before, string text) : HttpContent
{
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        await before();
        await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
