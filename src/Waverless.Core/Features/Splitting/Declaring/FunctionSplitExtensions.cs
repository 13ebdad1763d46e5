using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting;

/// <summary>Declares functions that split and gather in code.</summary>
public static class FunctionSplitExtensions
{
    /// <inheritdoc cref="SplitAttribute" path="/summary"/>
    /// <param name="function">The function.</param>
    /// <param name="size">See <see cref="SplitAttribute.Size"/>.</param>
    /// <param name="delimiter">See <see cref="SplitAttribute.Delimiter"/>.</param>
    /// <param name="recordSize">See <see cref="SplitAttribute.RecordSize"/>.</param>
    /// <param name="inputMax">See <see cref="SplitAttribute.InputMax"/>.</param>
    /// <param name="key">See <see cref="SplitAttribute.Key"/>.</param>
    /// <param name="contentType">See <see cref="SplitAttribute.ContentType"/>.</param>
    /// <param name="separator">See <see cref="SplitAttribute.Separator"/>.</param>
    /// <param name="contentEncoding">See <see cref="SplitAttribute.ContentEncoding"/>.</param>
    /// <param name="durableOutput">See <see cref="SplitAttribute.DurableOutput"/>.</param>
    /// <exception cref="ArgumentException">A value is not valid.</exception>
    public static FunctionBuilder SplitsInput(
        this FunctionBuilder function,
        int size = FunctionSplit.SizeDefault,
        string? delimiter = null,
        int recordSize = 0,
        long inputMax = FunctionSplit.InputMaxDefault,
        string? key = null,
        string? contentType = null,
        string? separator = null,
        string? contentEncoding = null,
        bool durableOutput = false
    )
    {
        var editor = EditorOf(function);
        var split = new FunctionSplit
        {
            Size = size,
            Delimiter = delimiter,
            RecordSize = recordSize == 0 ? null : recordSize,
            InputMax = inputMax,
            Key = key is null ? null : editor.Parse(key).Pattern,
            ContentType = contentType,
            Separator = separator,
            ContentEncoding = contentEncoding,
            DurableOutput = durableOutput,
        };
        return Declare(function, split.FindError(), manifest => manifest with { Split = split });
    }

    /// <inheritdoc cref="GatherAttribute" path="/summary"/>
    /// <param name="function">The function.</param>
    /// <param name="from">See <see cref="GatherAttribute.From"/>.</param>
    /// <param name="shares">See <see cref="GatherAttribute.Shares"/>.</param>
    /// <param name="output">See <see cref="GatherAttribute.Output"/>.</param>
    /// <param name="durableOutput">See <see cref="GatherAttribute.DurableOutput"/>.</param>
    /// <exception cref="ArgumentException">A value is not valid.</exception>
    public static FunctionBuilder GathersFrom(
        this FunctionBuilder function,
        string from,
        int shares = FunctionGather.SharesDefault,
        string? output = null,
        bool durableOutput = false
    )
    {
        ArgumentNullException.ThrowIfNull(from);
        var editor = EditorOf(function);
        var gather = new FunctionGather(from)
        {
            Shares = shares,
            Output = output is null ? null : editor.Parse(output).Pattern,
            DurableOutput = durableOutput,
        };
        return Declare(function, gather.FindError(), manifest => manifest with { Gather = gather });
    }

    private static ManifestEditor EditorOf(FunctionBuilder function)
    {
        ArgumentNullException.ThrowIfNull(function);
        return new(function.Declared.Address, function.Declared.Manifest);
    }

    private static FunctionBuilder Declare(
        FunctionBuilder function,
        string? error,
        Func<FunctionManifest, FunctionManifest> change
    )
    {
        if (error is not null)
        {
            throw EditorOf(function).Invalid($"{error}.");
        }

        // The parameters of the function are bound to a part as they are to the payload of a message.
        function
            .OnMessage()
            .Change(declared =>
                declared with
                {
                    Manifest = change(declared.Manifest),
                    Signature = Pairs.StageSignature.Of(declared),
                }
            );
        return function;
    }
}
