using System.Net.Http.Headers;
using System.Text;

namespace Waverless.Apps;

/// <summary>The kind of records in the input of a run. The values are part of the stored format.</summary>
internal enum InputFormat
{
    Lines = 0,
    Csv = 1,
    JsonLines = 2,

    /// <summary>Records with a delimiter or a size, whose line ends are ordinary bytes.</summary>
    Exact = 3,
}

/// <summary>The content type that a function with <c>split</c> declares, or that an input states.</summary>
internal sealed class InputType
{
    public const string Bytes = "application/octet-stream";

    private const string TabSeparated = "text/tab-separated-values";

    private readonly MediaTypeHeaderValue _type;

    private InputType(MediaTypeHeaderValue type) => _type = type;

    /// <summary>Null if the type says nothing about records.</summary>
    public InputFormat? Format =>
        Name switch
        {
            "text/plain" => InputFormat.Lines,
            "text/csv" or TabSeparated => InputFormat.Csv,
            "application/jsonl" or "application/x-ndjson" => InputFormat.JsonLines,
            Bytes => InputFormat.Exact,
            _ => null,
        };

    /// <summary>The separator of fields, if the format is CSV.</summary>
    public char Separator => Name == TabSeparated ? '\t' : ',';

    /// <summary>The compression that the type itself states. Null if it states none.</summary>
    public string? ContentEncoding =>
        Name is "application/gzip" or "application/x-gzip" ? "gzip" : null;

    /// <summary>Null if the type has no valid parameter <c>header</c>.</summary>
    public bool? HasHeader =>
        ValueOf("header") switch
        {
            "present" => true,
            "absent" => false,
            _ => null,
        };

    /// <summary>An encoding that throws for invalid bytes. Null if the type names no known one.</summary>
    public Encoding? Charset =>
        ValueOf("charset") is null ? null : Binary.Charset.Of(ToString(), out _);

    /// <summary>Whether the type has a parameter that does not apply to its format.</summary>
    public bool HasUnusedParameter =>
        _type.Parameters.Any(one =>
            (one.Name.ToLowerInvariant(), Format)
                is not (("charset", not InputFormat.Exact) or ("header", InputFormat.Csv))
        );

    private string Name => _type.MediaType!.ToLowerInvariant();

    /// <summary>Returns null if the text is null or is not a content type.</summary>
    public static InputType? Parse(string? text) =>
        MediaTypeHeaderValue.TryParse(text?.TrimEnd(';', ' '), out var type) ? new(type) : null;

    /// <summary>Returns a phrase that completes "The content type ...". Null if the text is valid.</summary>
    public static string? FindError(string? text) =>
        Parse(text) switch
        {
            null when string.IsNullOrWhiteSpace(text) => null,
            null => $"is '{text}'; expected a type such as 'text/csv; charset=utf-8'",
            { Charset: null } type when type.ValueOf("charset") is { } name =>
                $"names the unknown charset '{name}'; expected one such as utf-8 or windows-1252",
            { HasHeader: null } type when type.ValueOf("header") is { } value =>
                $"has 'header={value}'; expected 'present' or 'absent'",
            _ => null,
        };

    /// <summary>Returns whether a name in lower case is a supported compression.</summary>
    public static bool IsEncoding(string name) => name is "gzip" or "x-gzip" or "deflate" or "br";

    public override string ToString() => _type.ToString();

    private string? ValueOf(string parameter) =>
        _type
            .Parameters.FirstOrDefault(one =>
                one.Name.Equals(parameter, StringComparison.OrdinalIgnoreCase)
            )
            ?.Value?.Trim('"')
            .ToLowerInvariant();
}
