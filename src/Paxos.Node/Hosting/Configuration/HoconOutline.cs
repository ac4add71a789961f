using System.Text;

namespace Paxos.Node.Hosting;

/// <param name="Substitution">A value or list item with <c>${</c>. It has an entry of its own, after that of its setting.</param>
internal readonly record struct HoconEntry(string Path, int Line, bool IsSection, string? Substitution = null);

/// <summary>
/// Finds the settings of a HOCON text, and reports syntax errors that Akka's parser silently accepts: unclosed sections, a missing '=', and
/// two settings on one line.
/// </summary>
internal sealed class HoconOutline
{
    // Each level is a recursive call, here and in Akka's parser. The limit prevents a stack overflow.
    private const int MaxDepth = 100;

    private const string SubstitutionForms = "A substitution names a setting of this file, and no variable. It stands alone or in a text "
        + "without quotes, as in ${base}/data. Put a literal '$' in quotes.";

    private readonly List<HoconEntry> entries = [];
    private readonly string file;
    private readonly string text;
    private int at;
    private int line = 1;
    private int depth;
    private (int Open, int Close)? braces;

    private HoconOutline(string file, string text)
    {
        this.file = file;
        this.text = text;
    }

    /// <exception cref="UsageException">The text has a mistake. The message begins with file and line.</exception>
    public static IReadOnlyList<HoconEntry> Read(string file, string text) => Of(file, text).entries;

    /// <summary>Removes the braces around a text in JSON form, because Akka's parser ignores all that is appended to them.</summary>
    /// <inheritdoc cref="Read"/>
    public static string WithoutBraces(string file, string text) =>
        Of(file, text).braces is var (open, close) ? $"{text[..open]}{text[(open + 1)..close]}" : text;

    private static HoconOutline Of(string file, string text)
    {
        var outline = new HoconOutline(file, text);
        outline.SkipBlank();
        // In JSON form, the whole text is in braces.
        if (outline.Peek() == '{')
        {
            var open = outline.at;
            outline.ReadSection("");
            outline.braces = (open, outline.at - 1);
        }
        else
        {
            outline.ReadSettings("", openedOn: 0);
        }
        outline.SkipBlank();
        if (outline.Peek() is not null)
            throw outline.Wrong("the file goes on after its last '}'.");
        return outline;
    }

    private void ReadSection(string path)
    {
        var openedOn = line;
        Descend();
        ReadSettings(path, openedOn);
        depth--;
    }

    private void ReadSettings(string path, int openedOn)
    {
        while (true)
        {
            SkipBlank();
            switch (Peek())
            {
                case null when openedOn > 0:
                    throw Wrong($"the '{{' of line {openedOn}{(path.Length > 0 ? $" ({path})" : "")} is never closed: add a '}}'.");
                case null:
                    return;
                case '}' when openedOn > 0:
                    at++;
                    return;
                case '}':
                    throw Wrong("this '}' closes nothing: remove it, or look above for one too many.");
                default:
                    ReadSetting(path);
                    break;
            }
        }
    }

    private void ReadSetting(string section)
    {
        var startedOn = line;
        var key = ReadKey();
        if (key == "include" || key.StartsWith("include ", StringComparison.Ordinal))
            throw Wrong("include is not supported: put everything in this file.");
        var path = section.Length > 0 ? $"{section}.{key}" : key;
        var next = Peek();
        if (next is '=' or ':')
        {
            at++;
            SkipSpaces();
            next = Peek();
        }
        else if (next != '{')
        {
            throw Wrong(key.Contains(' ') ? $"'{key}' has no '=': write KEY = VALUE." : $"'{key}' has no value: write {key} = VALUE. A list needs brackets: [a, b].");
        }
        if (key.Length == 0)
            throw Wrong("a setting without a name. Write KEY = VALUE.");
        if (key.Contains(' '))
            throw Wrong($"'{key}': a name cannot contain spaces. Write one setting per line, as KEY = VALUE.");
        entries.Add(new HoconEntry(path, startedOn, next == '{'));
        if (next == '{')
            ReadSection(path);
        else
            ReadValue(path);
        ExpectEnd(path);
    }

    private string ReadKey()
    {
        var key = new StringBuilder();
        while (Peek() is { } c and not ('=' or ':' or '{' or '}' or '\n' or '#' or ','))
        {
            if (c == '"')
                key.Append(ReadQuoted());
            else
                key.Append(text[at++]);
        }
        return key.ToString().Trim();
    }

    private void ReadValue(string path, int listOpenedOn = 0)
    {
        switch (Peek())
        {
            case '"':
                ReadQuoted();
                break;
            case '[':
                ReadList(path);
                break;
            default:
                ReadUnquoted(path, listOpenedOn);
                break;
        }
    }

    private void ReadList(string path)
    {
        var openedOn = line;
        Descend();
        while (true)
        {
            SkipBlank();
            switch (Peek())
            {
                case null or '=' or '}':
                    throw Unclosed(path, openedOn);
                case ']':
                    at++;
                    depth--;
                    return;
                case '{':
                    ReadSection(path);
                    break;
                default:
                    ReadValue(path, openedOn);
                    break;
            }
        }
    }

    private void Descend()
    {
        if (++depth > MaxDepth)
            throw Wrong($"sections and lists are more than {MaxDepth} deep here.");
        at++;
    }

    private string ReadQuoted()
    {
        var fence = string.CompareOrdinal(text, at, "\"\"\"", 0, 3) == 0 ? "\"\"\"" : "\"";
        var start = at + fence.Length;
        for (at = start; at < text.Length && string.CompareOrdinal(text, at, fence, 0, fence.Length) != 0; at++)
        {
            if (text[at] == '\n' && fence.Length == 1)
                break;
            if (text[at] == '\n')
                line++;
            if (text[at] == '\\' && fence.Length == 1)
                SkipEscape();
        }
        if (at >= text.Length || text[at] != '"')
            throw Wrong("a '\"' is never closed: add a '\"' at the end of the text.");
        var quoted = text[start..at];
        at += fence.Length;
        return quoted;
    }

    private void SkipEscape()
    {
        at++;
        var isValid = Peek() is null or '"' or '\\' or '/' or 'b' or 'f' or 'n' or 'r' or 't'
            || (Peek() == 'u' && Enumerable.Range(1, 4).All(ahead => char.IsAsciiHexDigit(Peek(ahead) ?? ' ')));
        if (!isValid)
            throw Wrong(@"in quotes, a backslash begins an escape, and this one is not valid. Write / or \\ in a path.");
    }

    private void ReadUnquoted(string path, int listOpenedOn)
    {
        var start = at;
        while (Peek() is { } c and not ('\n' or ',' or '}' or ']' or '#') && !(c == '/' && Peek(1) == '/'))
        {
            if (c == '$' && Peek(1) == '{')
                SkipSubstitution(path);
            else if (c == '=' && listOpenedOn > 0)
                throw Unclosed(path, listOpenedOn);
            else if (c is ':' or '"' && text[start] is '\'' or '“' or '”' or '„' or '‘')
                throw Wrong($"the value of {path} begins with {text[start]}, but HOCON knows only straight double quotes. Write \"VALUE\".");
            // Quotes would turn these into literal text.
            else if (c == '$' || (c is '"' or '{' or '[' or ':' && text[start..at].Contains("${", StringComparison.Ordinal)))
                throw Wrong($"the value of {path} has a '{c}' that is not supported. {SubstitutionForms}");
            // In a list, Akka's parser would loop at such a character until the memory is full.
            else if (c is '=' or ':' or '"' or '{' or '[' or '`' or '^' or '?' or '!' or '@' or '*' or '&' or '\\')
                throw Wrong($"the value of {path} contains a '{c}'. Put the value in quotes, and write one setting per line.");
            at++;
        }
        if (text[start..at].Trim().Length == 0)
            throw Wrong($"{path} has no value: write one after the '='.");
        if (text[start..at] is var value && value.Contains("${", StringComparison.Ordinal))
            entries.Add(new HoconEntry(path, line, IsSection: false, value));
    }

    private void SkipSubstitution(string path)
    {
        var end = text.IndexOfAny(['}', '\n'], at);
        at = end >= 0 && text[end] == '}' ? end : throw Wrong($"the '${{' in the value of {path} is never closed: add a '}}'.");
    }

    // Akka reads { a = "x" b = 1 } as a = "x b".
    private void ExpectEnd(string path)
    {
        SkipSpaces();
        if (Peek() is { } c and not ('\n' or ',' or '}' or '#') && !(c == '/' && Peek(1) == '/'))
            throw Wrong($"there is more text after the value of {path}. {(c == '$' ? SubstitutionForms : "Write one setting per line.")}");
    }

    private void SkipSpaces()
    {
        while (Peek() is { } c and not '\n' && char.IsWhiteSpace(c))
            at++;
    }

    private void SkipBlank()
    {
        while (Peek() is { } c)
        {
            if (c == '#' || (c == '/' && Peek(1) == '/'))
                at = text.IndexOf('\n', at) is var end and >= 0 ? end : text.Length;
            else if (c == '\n')
                (at, line) = (at + 1, line + 1);
            else if (c == ',' || char.IsWhiteSpace(c))
                at++;
            else
                return;
        }
    }

    private char? Peek(int ahead = 0) => at + ahead < text.Length ? text[at + ahead] : null;

    private UsageException Unclosed(string path, int openedOn) => new($"{file}:{openedOn}: the '[' of {path} is never closed: add a ']'.");

    private UsageException Wrong(string what) => new($"{file}:{line}: {what}");
}
