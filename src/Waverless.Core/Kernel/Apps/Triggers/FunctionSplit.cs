using System.Collections.Immutable;
using System.Text;

namespace Waverless.Apps;

/// <summary>The manifest key <c>split</c>: the function receives large inputs in parts.</summary>
internal sealed record FunctionSplit
{
    public const int SizeDefault = 1 << 20;

    /// <summary>Size of a part, and of one record. A longer record fails the run.</summary>
    public const int SizeMax = 8 << 20;

    public const int DelimiterBytesMax = 16;

    /// <summary>
    /// Size of one input, unless <c>input_max</c> sets another. A larger input fails the run.
    /// </summary>
    public const long InputMaxDefault = 64L << 30;

    private const int PartitionsDefault = 64;

    /// <summary>Size of a part in bytes. A longer record is a part of its own.</summary>
    public int Size { get; init; } = SizeDefault;

    /// <summary>Text that ends a record. Null for a line feed, or for records of a fixed size.</summary>
    public string? Delimiter { get; init; }

    /// <summary>Size of each record in bytes. Null if a delimiter ends the records.</summary>
    public int? RecordSize { get; init; }

    /// <summary>Maximum size of one input in bytes.</summary>
    public long InputMax { get; init; } = InputMaxDefault;

    /// <summary>Keys whose values are inputs. Null if inputs come only from calls.</summary>
    public KeyPattern? Key { get; init; }

    /// <summary>The records, their header and the default charset. Null if each input states them.</summary>
    public string? ContentType { get; init; }

    /// <summary>The character between the fields of CSV. Null for that of the content type.</summary>
    public string? Separator { get; init; }

    /// <summary>The compression of inputs that state none. Null for none.</summary>
    public string? ContentEncoding { get; init; }

    /// <summary>Whether the inputs are bytes, and not text.</summary>
    public bool IsBinary =>
        RecordSize is not null || InputType.Parse(ContentType)?.Format == InputFormat.Exact;

    /// <summary>The content type, separator and encoding, for comparisons. Empty if none is set.</summary>
    public string FormatText =>
        (ContentType ?? ContentEncoding) is null
            ? ""
            : $" {ContentType}/{Separator}/{ContentEncoding}";

    /// <summary>Whether the store keeps a copy of each response that a function gathers.</summary>
    public bool DurableOutput { get; init; }

    /// <summary>Returns the number of partitions of an app that declares none.</summary>
    /// <remarks>With several partitions, an ordering key would move a message away from its data.</remarks>
    public static int DefaultPartitionsOf(ImmutableArray<FunctionManifest> functions) =>
        functions.Any(function => function.Split is not null)
        && functions.All(function => function.IsStage || !function.Messages)
            ? PartitionsDefault
            : 1;

    /// <summary>Returns what is wrong with the values. Null if they are valid.</summary>
    public string? FindError() =>
        this switch
        {
            { Size: < 1 or > SizeMax } => $"The size of a part is {Size}; expected 1 B to 8 MiB",
            { InputMax: < 1 } => $"The largest input is {InputMax} bytes; expected at least 1",
            { Delimiter: not null, RecordSize: not null } =>
                "Records have both a delimiter and a size; expected one of them",
            { RecordSize: < 1 or > SizeMax } =>
                $"The size of a record is {RecordSize}; expected 1 B to 8 MiB",
            { Delimiter: { } text }
                when Encoding.UTF8.GetByteCount(text) is 0 or > DelimiterBytesMax =>
                $"The delimiter is empty or too long; expected 1 to {DelimiterBytesMax} bytes",
            { Key: { } key } when !HasPlainPlaceholders(key, 1) =>
                $"The key '{key}' cannot name a run; expected a key of this app with one {{}}",
            { Separator: not (null or "," or ";" or "\t" or "|") } =>
                $"The separator is '{Separator}'; expected a comma, a semicolon, a tab or '|'",
            { ContentEncoding: { } encoding } when !InputType.IsEncoding(encoding) =>
                $"The content encoding is '{encoding}'; expected gzip, deflate or br",
            _ => FindTypeError(),
        };

    /// <summary>Returns whether a pattern of the own app has this many placeholders, all <c>{}</c>.</summary>
    public static bool HasPlainPlaceholders(KeyPattern pattern, int count) =>
        pattern.App is null
        && pattern.PlaceholderCount == count
        && !pattern.Text.EndsWith("{*}", StringComparison.Ordinal);

    private string? FindTypeError() =>
        InputType.Parse(ContentType) switch
        {
            _ when InputType.FindError(ContentType) is { } error => $"The content type {error}",
            null or { Format: null } when ContentType is not null =>
                $"The content type is '{ContentType}'; expected text/plain, text/csv, "
                    + $"text/tab-separated-values, application/jsonl or {InputType.Bytes}",
            { HasUnusedParameter: true } =>
                $"The content type '{ContentType}' has a parameter that does not apply; expected "
                    + "'charset' for text, and 'header' for CSV",
            not { Format: InputFormat.Csv } when Separator is not null =>
                "Only CSV has a separator; expected the content type 'text/csv'",
            { Format: InputFormat.Csv or InputFormat.JsonLines } when Delimiter is not null =>
                $"Records of '{ContentType}' end with their line; expected no delimiter",
            { Format: not InputFormat.Exact } when RecordSize is not null =>
                "Records of a fixed size are bytes; expected no content type",
            _ => null,
        };
}

/// <summary>The manifest key <c>gather</c>: the function receives a share of another's output.</summary>
/// <param name="From">Name of a function with <c>split</c> or <c>gather</c>.</param>
internal sealed record FunctionGather(string From)
{
    public const int SharesDefault = 64;

    /// <summary>Shares of one function. A declaration with more is rejected.</summary>
    public const int SharesMax = 512;

    public int Shares { get; init; } = SharesDefault;

    /// <summary>Keys for the responses, by run and share. Null if they are not stored.</summary>
    public KeyPattern? Output { get; init; }

    /// <summary>Whether the share arrives as a JSON object with an array of values for each key.</summary>
    public bool IsGrouped { get; init; }

    /// <summary>The function that combines each response of <see cref="From"/>. Null for none.</summary>
    public string? Combiner { get; init; }

    /// <inheritdoc cref="FunctionSplit.DurableOutput"/>
    public bool DurableOutput { get; init; }

    /// <inheritdoc cref="FunctionSplit.FindError"/>
    public string? FindError() =>
        this switch
        {
            { Shares: < 1 or > SharesMax } =>
                $"The number of shares is {Shares}; expected 1 to {SharesMax}",
            { Output: { } output } when !FunctionSplit.HasPlainPlaceholders(output, 2) =>
                $"The output '{output}' is not valid; expected a key of this app with one {{}} for the run "
                    + "and one for the share",
            _ => null,
        };
}
