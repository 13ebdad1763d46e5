using System.Globalization;
using System.Text;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>Formats the labels of a Prometheus series.</summary>
internal static class SeriesLabels
{
    /// <summary>
    /// Formats a metric's tags and the node label as comma-separated Prometheus labels. Prometheus
    /// rejects duplicate labels, so tags that map to the same label are joined with a semicolon.
    /// </summary>
    public static string Of(KeyValuePair<string, object?>[] tags, KeyValuePair<string, string> node)
    {
        var labels = new List<KeyValuePair<string, string>>(tags.Length + 1);
        foreach (var (name, value) in tags)
        {
            Add(labels, PrometheusNames.LabelName(name), TextOf(value));
        }

        Add(labels, node.Key, node.Value);
        return Join(labels);
    }

    /// <summary>Returns the labels as <c>name="value"</c>, separated by commas.</summary>
    public static string Join(IEnumerable<KeyValuePair<string, string>> labels)
    {
        var text = new StringBuilder();
        foreach (var (name, value) in labels)
        {
            text.Append(text.Length == 0 ? "" : ",")
                .Append(name)
                .Append("=\"")
                .Append(Escape(value, isQuoted: true))
                .Append('"');
        }

        return text.ToString();
    }

    /// <summary>Escapes a string for a quoted value or for a HELP line.</summary>
    public static string Escape(string text, bool isQuoted)
    {
        if (text.AsSpan().IndexOfAny('\\', '\n', '"') < 0)
        {
            return text;
        }

        text = text.Replace(@"\", @"\\", StringComparison.Ordinal)
            .Replace("\n", @"\n", StringComparison.Ordinal);
        return isQuoted ? text.Replace("\"", "\\\"", StringComparison.Ordinal) : text;
    }

    private static void Add(List<KeyValuePair<string, string>> labels, string name, string value)
    {
        var same = labels.FindIndex(label => label.Key == name);
        if (same < 0)
        {
            labels.Add(new(name, value));
        }
        else
        {
            labels[same] = new(name, $"{labels[same].Value};{value}");
        }
    }

    private static string TextOf(object? value) =>
        value switch
        {
            null => "",
            true => "true",
            false => "false",
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };
}
