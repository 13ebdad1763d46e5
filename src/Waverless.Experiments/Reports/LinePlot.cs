using System.Globalization;
using System.Net;

namespace Waverless.Experiments.Reports;

/// <summary>Draws a line plot as SVG. The page's style sheet defines the colours.</summary>
internal sealed record LinePlot(string Title, PlotAxis X, PlotAxis Y, IReadOnlyList<PlotLine> Lines)
{
    /// <summary>Number of colours. Further lines reuse them.</summary>
    public const int Colours = 8;

    private const int Width = 640;
    private const int Height = 300;
    private const int Left = 64;
    private const int Right = 12;
    private const int Top = 10;
    private const int Bottom = 44;

    public void Write(TextWriter html)
    {
        html.WriteLine($"<figure><figcaption>{Text(Title)}</figcaption>");
        html.WriteLine(
            $"<svg viewBox=\"0 0 {Width} {Height}\" role=\"img\" aria-label=\"{Text(Title)}\">"
        );
        WriteTicks(html);
        for (var line = 0; line < Lines.Count; line++)
        {
            WriteLine(html, Lines[line], $"c{line % Colours}");
        }

        html.WriteLine("</svg><ul class=\"legend\">");
        for (var line = 0; line < Lines.Count; line++)
        {
            html.WriteLine($"<li class=\"c{line % Colours}\">{Text(Lines[line].Name)}</li>");
        }

        html.WriteLine("</ul></figure>");
    }

    private void WriteTicks(TextWriter html)
    {
        foreach (var tick in X.Ticks)
        {
            var x = AtX(tick.At);
            html.WriteLine(
                $"<line class=\"grid\" x1=\"{x}\" x2=\"{x}\" y1=\"{Top}\" y2=\"{Height - Bottom}\"/>"
            );
            html.WriteLine(
                $"<text x=\"{x}\" y=\"{Height - Bottom + 16}\" text-anchor=\"middle\">"
                    + $"{Text(tick.Text)}</text>"
            );
        }

        foreach (var tick in Y.Ticks)
        {
            var y = AtY(tick.At);
            html.WriteLine(
                $"<line class=\"grid\" x1=\"{Left}\" x2=\"{Width - Right}\" y1=\"{y}\" y2=\"{y}\"/>"
            );
            html.WriteLine(
                $"<text x=\"{Left - 6}\" y=\"{y}\" dy=\"4\" text-anchor=\"end\">{Text(tick.Text)}</text>"
            );
        }

        html.WriteLine(
            $"<text x=\"{(Left + Width) / 2}\" y=\"{Height - 8}\" text-anchor=\"middle\">"
                + $"{Text(X.Title)}</text>"
        );
        html.WriteLine(
            $"<text transform=\"translate(14 {(Height - Bottom) / 2}) rotate(-90)\" text-anchor=\"middle\">"
                + $"{Text(Y.Title)}</text>"
        );
    }

    private void WriteLine(TextWriter html, PlotLine line, string colour)
    {
        var points = line.Points.Select(point => $"{AtX(point.X)},{AtY(point.Y)}");
        html.WriteLine($"<polyline class=\"{colour}\" points=\"{string.Join(' ', points)}\"/>");
        foreach (var (x, y) in line.Points)
        {
            var told = $"{line.Name}: {PlotTick.Of(y).Text}";
            html.WriteLine(
                $"<circle class=\"{colour}\" cx=\"{AtX(x)}\" cy=\"{AtY(y)}\" r=\"2.5\">"
                    + $"<title>{Text(told)}</title></circle>"
            );
        }
    }

    private string AtX(double value) =>
        Number(Left + (X.PositionOf(value) * (Width - Left - Right)));

    private string AtY(double value) =>
        Number(Top + ((1 - Y.PositionOf(value)) * (Height - Top - Bottom)));

    private static string Number(double value) =>
        value.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Text(string text) => WebUtility.HtmlEncode(text);
}
