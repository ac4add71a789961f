using System.Globalization;
using System.Xml.Linq;

namespace Paxos.Scenarios.Rendering;

/// <summary>Draws a <see cref="Comparison"/> as a table. The steps that differ have a coloured background.</summary>
internal sealed class SvgComparison(string title, string left, string right, Comparison comparison)
{
    private const double Padding = 24;
    private const double Line = 17;
    private const double Letter = 7.4;
    private const double ProseLetter = 6.4;

    // In characters.
    private const int Column = 56;

    private const double Second = Padding + 34 + Column * Letter;
    private const double Width = Second + Column * Letter + Padding;

    private const string Colours = """

        .head { font: 600 15px system-ui, 'Segoe UI', Helvetica, Arial, sans-serif; }
        .differs { fill: #fff1cc; } .step { font-weight: 700; }
        .mark { font-size: 16px; font-weight: 700; }
        @media (prefers-color-scheme: dark) { .differs { fill: #3b2e0a; } }

        """;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    private readonly List<XElement> elements = [];
    private double y = Padding + 18;

    public string Draw()
    {
        Text("title", Padding, title);
        y += 34;
        Text("head", Padding + 34, left);
        Text("head", Second, right);
        y += 10;
        foreach (var row in comparison.Rows)
            Draw(row);
        var height = y + Padding;
        var svg = new XElement(Svg + "svg",
            new XAttribute("viewBox", $"0 0 {Number(Width)} {Number(height)}"),
            new XAttribute("width", Number(Width)),
            new XAttribute("height", Number(height)),
            new XAttribute("role", "img"),
            new XElement(Svg + "title", SvgStyle.Clean(title)),
            new XElement(Svg + "style", SvgStyle.Sheet + Colours),
            Box("card", 0.5, 0.5, Width - 1, height - 1, 10),
            elements);
        return svg.ToString().ReplaceLineEndings("\n") + "\n";
    }

    private void Draw(Comparison.Row row)
    {
        foreach (var line in Wrapping.Wrap(string.Join(' ', row.Comments), (int)((Width - 2 * Padding) / ProseLetter)))
        {
            y += Line + 3;
            Text("caption", Padding + 34, line);
        }
        var lines = ComparisonChart.Lines(row, Column).ToList();
        y += 8;
        if (row.Differs)
            elements.Add(Box("differs", 12, y, Width - 24, (lines.Count + 1) * Line + 6, 5));
        y += Line - 3;
        if (row.Number > 0)
            Text("number", Padding + 18, row.Number.ToString(CultureInfo.InvariantCulture));
        Text("step", Padding + 34, row.Text);
        foreach (var (first, isMarked, second) in lines)
        {
            y += Line;
            Text("fact", Padding + 34, first);
            if (isMarked)
                Text("mark", Second - 14, "≠");
            Text("fact", Second, second);
        }
        y += 3;
    }

    // SVG ignores leading spaces.
    private void Text(string style, double x, string text)
    {
        var clean = SvgStyle.Clean(text);
        var start = clean.Length - clean.TrimStart().Length;
        if (start == clean.Length)
            return;
        elements.Add(new XElement(
            Svg + "text", new XAttribute("class", style), new XAttribute("x", Number(x + start * Letter)), new XAttribute("y", Number(y)),
            clean[start..]));
    }

    private static XElement Box(string style, double x, double top, double width, double height, double radius) => new(
        Svg + "rect", new XAttribute("class", style), new XAttribute("x", Number(x)), new XAttribute("y", Number(top)),
        new XAttribute("width", Number(width)), new XAttribute("height", Number(height)), new XAttribute("rx", Number(radius)));

    private static string Number(double value) => Math.Round(value, 1).ToString(CultureInfo.InvariantCulture);
}
