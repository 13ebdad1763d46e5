using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Waverless.Cli.Diagnosis;

/// <summary>
/// Removes likely secrets from JSON, such as passwords in logs and error messages. Strings are
/// unescaped first, because nodes write quotation marks as <c>\u0022</c>.
/// </summary>
/// <param name="key">API key of the caller, which is removed too. Null if there is none.</param>
internal sealed partial class SecretRedactor(string? key)
{
    public const string Mark = "[removed]";

    private const string Words =
        "(?:password|passwd|pwd|passphrase|secret|token|credential|authorization"
        + "|(?:api|account|access|private)[-_ ]?key)";

    /// <summary>A quoted value, or a value up to the next separator.</summary>
    private const string Value = """(?:\\*"[^"]*"?|\\*'[^']*'?|[^\s"',;}&]+)""";

    private static readonly JsonWriterOptions Readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public string Redact(string json)
    {
        using var read = JsonDocument.Parse(json);
        using var clean = new MemoryStream();
        using (var writer = new Utf8JsonWriter(clean, Readable))
        {
            Write(writer, read.RootElement);
        }

        return Encoding.UTF8.GetString(clean.ToArray());
    }

    private void Write(Utf8JsonWriter writer, JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (var member in json.EnumerateObject())
                {
                    writer.WritePropertyName(member.Name);
                    if (
                        member.Value.ValueKind == JsonValueKind.String
                        && Word().IsMatch(member.Name)
                    )
                    {
                        writer.WriteStringValue(Mark);
                    }
                    else
                    {
                        Write(writer, member.Value);
                    }
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in json.EnumerateArray())
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            case JsonValueKind.String:
                writer.WriteStringValue(RedactText(json.GetString()!));
                break;
            default:
                json.WriteTo(writer);
                break;
        }
    }

    private string RedactText(string text)
    {
        var clean = PrivateKey().Replace(text, Mark);
        clean = Named().Replace(clean, $"$1{Mark}");
        clean = Header().Replace(clean, $"$1{Mark}");
        clean = Token().Replace(clean, Mark);
        clean = Credentials().Replace(clean, $"$1{Mark}@");
        return string.IsNullOrEmpty(key)
            ? clean
            : clean.Replace(key, Mark, StringComparison.Ordinal);
    }

    /// <summary>Matches names of secrets.</summary>
    [GeneratedRegex(Words, RegexOptions.IgnoreCase)]
    private static partial Regex Word();

    /// <summary>Matches the name of a secret and the value after it.</summary>
    [GeneratedRegex(
        "(" + Words + """[\w\-]*\\*["']?\s*[:=]\s*(?:bearer\s+|basic\s+)?)""" + Value,
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Named();

    [GeneratedRegex(@"\b((?:bearer|basic) )[\w\-.+/=]{8,}", RegexOptions.IgnoreCase)]
    private static partial Regex Header();

    /// <summary>Matches join tokens of clusters and JSON Web Tokens.</summary>
    [GeneratedRegex(@"\b(wvl1[\w.\-]+|eyJ[\w\-]+\.[\w\-]+\.[\w\-]+)")]
    private static partial Regex Token();

    /// <summary>Matches the user name and the password in a URL.</summary>
    [GeneratedRegex(@"(://)[^/\s""@:]*:[^/\s""@]+@")]
    private static partial Regex Credentials();

    [GeneratedRegex(
        "-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*-----|$)",
        RegexOptions.Singleline
    )]
    private static partial Regex PrivateKey();
}
