using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Paxos.Remoting.Security;

/// <summary>
/// Finds out whether peers would accept a certificate, with a TLS handshake in memory in which both sides use it. So the TLS library also
/// applies its own rules, such as those for weak keys.
/// </summary>
internal static class TrialHandshake
{
    private static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0, useSynchronizationContext: false);

    /// <summary>Returns null if the certificate is accepted. Otherwise it returns the rest of a sentence that begins with the certificate.</summary>
    public static string? Problem(SslStreamCertificateContext own, Trust trust, bool asServer, bool asClient)
    {
        string? problem = null;
        var (up, down) = (new Pipe(Inline), new Pipe(Inline));
        using var server = new SslStream(new PipeStream(up.Reader.AsStream(), down.Writer.AsStream()));
        using var client = new SslStream(new PipeStream(down.Reader.AsStream(), up.Writer.AsStream()));
        var accepting = RunAsync(down, () => server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = own,
            ClientCertificateRequired = asClient,
            CertificateChainPolicy = trust.NewPolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, _, chain, errors) => !asClient || Accepts(chain, errors, isClient: true),
            AllowTlsResume = false,
        }));
        var connecting = RunAsync(up, () => client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "trial",
            ClientCertificateContext = asClient ? own : null,
            CertificateChainPolicy = trust.NewPolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, _, chain, errors) => !asServer || Accepts(chain, errors, isClient: false),
            AllowTlsResume = false,
        }));
        // Each side runs inside the other one's write, so both have ended by now.
        Task.WaitAll(accepting, connecting);
        return problem;

        bool Accepts(X509Chain? chain, SslPolicyErrors errors, bool isClient) => (problem ??= trust.Problem(chain, errors, isClient)) is null;

        async Task RunAsync(Pipe output, Func<Task> authenticate)
        {
            try
            {
                await authenticate().ConfigureAwait(false);
            }
            catch (Exception e) when (e is AuthenticationException or IOException or CryptographicException or NotSupportedException or InvalidOperationException)
            {
                problem ??= $"fails in a TLS handshake: {e.GetBaseException().Message.TrimEnd('.')}";
                await output.Writer.CompleteAsync().ConfigureAwait(false);
            }
        }
    }

    private sealed class PipeStream(Stream input, Stream output) : Stream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken ct = default) => input.ReadAsync(buffer, ct);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct = default) => output.WriteAsync(buffer, ct);

        public override Task FlushAsync(CancellationToken ct) => Task.CompletedTask;

        public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

        public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
