using System.Text;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>How one source is decoded and cut, as the function declares and the source states.</summary>
/// <param name="Split">The declaration.</param>
/// <param name="Source">Name of the source, for errors.</param>
internal sealed record InputRules(FunctionSplit Split, string Source)
{
    public InputFormat Format { get; init; } = InputFormat.Exact;

    /// <summary>The charset of a source without a byte order mark. Null if the source is not text.</summary>
    public Encoding? Charset { get; init; }

    /// <summary>The compression. Null if there is none.</summary>
    public string? ContentEncoding { get; init; }

    /// <summary>Whether the first record is a header.</summary>
    public bool HasHeader { get; init; }

    /// <summary>The separator of the fields in CSV.</summary>
    public byte Separator { get; init; }

    /// <exception cref="InvocationRefusedException">The source contradicts the declaration.</exception>
    public static InputRules Of(FunctionSplit split, InputSource source)
    {
        var declared = InputType.Parse(split.ContentType);
        var stated = InputType.Parse(source.ContentType);
        var isResult = source.Stored is { IsResult: true };
        var rules = new InputRules(split, source.Name);
        rules = rules with
        {
            ContentEncoding = rules.Checked(
                source.ContentEncoding
                    ?? stated?.ContentEncoding
                    ?? (isResult ? null : split.ContentEncoding)
            ),
        };
        if (split.IsBinary)
        {
            return rules;
        }

        if (InputType.FindError(source.ContentType) is { } error)
        {
            throw rules.Refuse($"has a content type that {error}.");
        }

        return rules.AsText(isResult ? null : declared, stated);
    }

    /// <summary>Returns the exception that fails the run.</summary>
    /// <param name="reason">Completes "The input 'x' ...".</param>
    /// <param name="status">Status for the caller of an upload.</param>
    public InvocationRefusedException Refuse(
        string reason,
        InvocationStatus status = InvocationStatus.BadPayload
    ) => new(status, $"The input '{Source}' {reason}");

    private static bool HasStructure(InputType? type) =>
        type?.Format is InputFormat.Csv or InputFormat.JsonLines;

    private string? Checked(string? encoding) =>
        encoding?.Trim().ToLowerInvariant() switch
        {
            null or "" or "identity" => null,
            var name when InputType.IsEncoding(name) => name,
            _ => throw Refuse($"has the encoding '{encoding}'; expected gzip, deflate or br."),
        };

    private InputRules AsText(InputType? declared, InputType? stated)
    {
        var text = this with { Charset = stated?.Charset ?? declared?.Charset ?? Encoding.UTF8 };
        if (Split.Delimiter is not null)
        {
            return text;
        }

        var differs =
            declared?.Format != stated?.Format
            || (declared?.HasHeader, stated?.HasHeader) is (true, false) or (false, true);
        if (differs && HasStructure(declared) && HasStructure(stated))
        {
            throw Refuse(
                $"has the content type '{stated}', but 'split' declares '{declared}'. Correct one of them."
            );
        }

        var type = declared ?? (HasStructure(stated) ? stated : null);
        if (type is not { Format: InputFormat.Csv })
        {
            return text with { Format = type?.Format ?? InputFormat.Lines };
        }

        return text with
        {
            Format = InputFormat.Csv,
            HasHeader = declared?.HasHeader ?? stated?.HasHeader ?? true,
            Separator = (byte)(Split.Separator?[0] ?? type.Separator),
        };
    }
}
