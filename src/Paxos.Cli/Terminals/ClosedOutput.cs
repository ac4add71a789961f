using System.Text;

namespace Paxos.Cli.Terminals;

/// <summary>Replaces a closed standard output, whose text would go to whatever file has got that descriptor. Each write fails.</summary>
internal sealed class ClosedOutput : TextWriter
{
    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => throw new IOException("the standard output is closed.");
}
