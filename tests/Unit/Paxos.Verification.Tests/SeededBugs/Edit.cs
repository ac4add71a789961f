using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Text;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>
/// Replaces a snippet in a type or member. The file, the line, white space and comments do not matter, so the edit survives moved code.
/// </summary>
/// <param name="Symbol">The end of a full name, such as Outbox.Add or MultiPaxos.Acceptor.On. It stands for all overloads.</param>
/// <param name="Old">Tokens that occur exactly once in the symbol.</param>
internal sealed record Edit(string Symbol, string Old, string New)
{
    /// <summary>Reads edits. Each is a line "Symbol: NAME", then "Old:" and its lines, then "New:" and its lines.</summary>
    /// <exception cref="InvalidDataException">The lines have another form.</exception>
    public static List<Edit> ParseAll(IEnumerable<string> lines)
    {
        var parts = ("\n" + string.Join('\n', lines) + "\n").Split("\nSymbol: ")[1..];
        return parts.Length > 0 ? [.. parts.Select(Parse)] : throw new InvalidDataException("There is no line 'Symbol: TYPE.MEMBER'.");

        static Edit Parse(string part) =>
            (part + "\n").Split("\nOld:\n") is [var symbol, var rest] && rest.Split("\nNew:\n") is [var old, var replacement]
                ? new Edit(symbol.Trim(), old.Trim(), replacement.Trim())
                : throw new InvalidDataException($"'Symbol: {part.Split('\n')[0]}' needs one line 'Old:' with code, and then one line 'New:'.");
    }

    /// <summary>Returns the files that the edits change, each with its new text.</summary>
    /// <exception cref="InvalidDataException">An edit has no place, or several.</exception>
    public static Dictionary<SourceFile, SyntaxTree> ApplyAll(IEnumerable<Edit> edits, IReadOnlyList<SourceFile> files) => edits
        // The line break keeps a comment in the new snippet from hiding the rest of the line.
        .Select(edit => (Place: edit.Locate(files), Text: edit.New + "\n"))
        .GroupBy(edit => edit.Place.File, edit => new TextChange(edit.Place.Span, edit.Text))
        .ToDictionary(
            changes => changes.Key,
            changes => changes.Key.Tree.WithChangedText(changes.Key.Tree.GetText().WithChanges(changes.OrderBy(change => change.Span))));

    private (SourceFile File, TextSpan Span) Locate(IReadOnlyList<SourceFile> files)
    {
        var named = files.SelectMany(file => file.Declarations.Where(IsNamed).Select(declaration => (File: file, declaration.Node))).ToList();
        var places = named.SelectMany(each => Find(each.Node).Select(span => (each.File, span))).Distinct().ToList();
        return places is [var place] ? place : throw new InvalidDataException((named.Count, places.Count) switch
        {
            (0, _) => $"There is no symbol {Symbol}. {Elsewhere(files)}",
            (_, 0) => $"{Symbol} does not contain the old snippet. {Elsewhere(files)}",
            _ => $"The old snippet occurs {places.Count} times in {Symbol}. Make the snippet or the name longer.",
        });
    }

    private bool IsNamed((string Name, SyntaxNode Node) declaration) =>
        declaration.Name == Symbol || declaration.Name.EndsWith("." + Symbol, StringComparison.Ordinal);

    // Declarations are in document order, so the last one that contains a span is the innermost.
    private string Elsewhere(IReadOnlyList<SourceFile> files)
    {
        var names = files
            .SelectMany(file => Find(file.Tree.GetRoot()).Select(span => file.Declarations.LastOrDefault(each => each.Node.Span.Contains(span)).Name))
            .OfType<string>().Distinct().ToList();
        return names.Count > 0 ? $"The snippet is in {string.Join(", ", names)}." : $"Write the same bug for today's code. The snippet was:\n{Old}";
    }

    // The lexer reads both sides, because the parser splits interpolated strings into other tokens.
    private IEnumerable<TextSpan> Find(SyntaxNode node)
    {
        var (wanted, tokens) = (Lex(Old, 0), Lex(node.ToString(), node.SpanStart));
        return Enumerable.Range(0, wanted.Length == 0 ? 0 : Math.Max(0, tokens.Length - wanted.Length + 1))
            .Where(first => wanted.Index().All(each => tokens[first + each.Index].Text == each.Item.Text))
            .Select(first => TextSpan.FromBounds(tokens[first].SpanStart, tokens[first + wanted.Length - 1].Span.End));
    }

    private static SyntaxToken[] Lex(string text, int position) =>
        [.. SyntaxFactory.ParseTokens(text, initialTokenPosition: position).Where(token => !token.IsKind(SyntaxKind.EndOfFileToken))];
}
