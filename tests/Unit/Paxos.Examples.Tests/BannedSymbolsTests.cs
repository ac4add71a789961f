using Microsoft.CodeAnalysis;

namespace Paxos.Examples.Tests;

/// <summary>The analyzer ignores a line that names no symbol, so a misspelled line would ban nothing.</summary>
public sealed class BannedSymbolsTests
{
    [Theory]
    [InlineData("src/BannedSymbols.txt")]
    [InlineData("src/Paxos.Protocol/BannedSymbols.txt")]
    public void Each_line_names_a_symbol(string file)
    {
        var compilation = Compiler.Compile();

        Assert.All(
            File.ReadAllLines(Path.Combine(Repository.Root, file)).Select(line => line.Split(';')[0]),
            id => Assert.NotEmpty(DocumentationCommentId.GetSymbolsForDeclarationId(id, compilation)));
    }
}
