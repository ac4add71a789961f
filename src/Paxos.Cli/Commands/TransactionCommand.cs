using System.CommandLine;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos txn FILE</c></summary>
internal static class TransactionCommand
{
    public static Command Create()
    {
        var file = new Argument<string>("FILE")
        {
            Description = """JSON like {"if": [{"key": "a", "exists": false}], "then": [{"op": "put", "key": "a", "text": "1"}]}. Use - for standard input""",
        };
        return ClientCommand.Create(
            "txn",
            "Run a transaction over several registers, and print its branch, its revision and its reads",
            [file],
            async (parsed, run, ct) =>
            {
                var body = await ReadAsync(run.Terminal, parsed.GetRequiredValue(file), ct);
                var transaction = Parse(body);
                var request = new JsonRequest<RegisterTransactionResult>(
                    HttpMethod.Post, MultiKeyRoutes.Transactions, DataJson.Http.RegisterTransactionResult, RegisterClient.NewIdempotencyKey(), body);
                var (code, result) = await run.AskAsync(request, result => Lines(transaction, result), ct);
                return result is { Succeeded: false } ? ExitCode.ConditionFalse : code;
            });
    }

    private static async Task<byte[]> ReadAsync(Terminal terminal, string file, CancellationToken ct)
    {
        if (file == "-")
            return await terminal.ReadInputAsync(TransactionDocument.MaxBytes, ct);
        if (Directory.Exists(file))
            throw new UsageException($"FILE: '{file}' is a directory. Name a file.");
        try
        {
            await using var input = File.OpenRead(Paths.Resolve(file, terminal.Warn));
            var bytes = new byte[TransactionDocument.MaxBytes + 1];
            var size = await input.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
            return size < bytes.Length ? bytes[..size] : throw new UsageException($"FILE is too large: the limit is {TransactionDocument.MaxBytes} bytes.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException(file.StartsWith('{') ? "FILE must be the name of a file, but this looks like JSON. Pipe the JSON to 'paxos txn -'." : $"FILE cannot be read: {e.Message}");
        }
    }

    private static RegisterTransaction Parse(byte[] body)
    {
        try
        {
            var transaction = TransactionDocument.Parse(body);
            return transaction.ToCommand().Problem is { } problem ? throw new UsageException(problem) : transaction;
        }
        catch (ArgumentException e)
        {
            throw new UsageException(e.Message);
        }
    }

    private static IEnumerable<string> Lines(RegisterTransaction transaction, RegisterTransactionResult result)
    {
        yield return $"{(result.Succeeded ? "then" : "else")} {result.Revision}";
        foreach (var (step, found) in (result.Succeeded ? transaction.Then : transaction.Else).Zip(result.Results))
        {
            if (!step.IsWrite)
                yield return $"{found.Version} {found.Key} {(found.Version == 0 ? "(absent)" : RegisterArguments.Print(found.Value))}";
        }
    }
}
