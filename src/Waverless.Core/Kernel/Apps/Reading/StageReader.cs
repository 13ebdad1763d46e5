namespace Waverless.Apps.Reading;

/// <summary>Reads <c>split</c> and <c>gather</c>.</summary>
internal static class StageReader
{
    public static FunctionSplit? ReadSplit(ManifestContext context, YamlEntry? entry)
    {
        if (entry is null)
        {
            return null;
        }

        var fields = Fields.Of(entry.Value, ManifestKeys.Split, "'split'", context.Errors);
        var scalars = context.Scalars;
        var split = new FunctionSplit
        {
            Size =
                (int?)scalars.Size(fields["size"], 1, FunctionSplit.SizeMax)
                ?? FunctionSplit.SizeDefault,
            Delimiter = scalars.Text(fields["delimiter"], "the text that ends a record"),
            RecordSize = (int?)scalars.Size(fields["record_size"], 1, FunctionSplit.SizeMax),
            InputMax =
                scalars.Size(fields["input_max"], 1, long.MaxValue)
                ?? FunctionSplit.InputMaxDefault,
            Key = ReadPattern(context, fields["key"]),
            ContentType = scalars.Text(fields["content_type"], "a content type such as text/csv"),
            Separator = scalars.Text(fields["separator"], "the character between fields"),
            ContentEncoding = scalars.Text(fields["content_encoding"], "gzip, deflate or br"),
            DurableOutput = scalars.Word(fields["durable_output"], "false", "true") == 1,
        };
        Report(context, entry, split.FindError());
        return split;
    }

    public static FunctionGather? ReadGather(ManifestContext context, YamlEntry? entry)
    {
        if (entry is null)
        {
            return null;
        }

        const string Source = "the name of a function with 'split' or 'gather'";
        var fields = Fields.Of(entry.Value, ManifestKeys.Gather, "'gather'", context.Errors);
        if (fields["from"] is null)
        {
            context.Errors.Add(entry.Key, "'gather' has no 'from'", Source);
        }

        var gather = new FunctionGather(context.Scalars.Text(fields["from"], Source) ?? "")
        {
            Shares =
                context.Scalars.Integer(fields["shares"], 1, FunctionGather.SharesMax)
                ?? FunctionGather.SharesDefault,
            Output = ReadPattern(context, fields["output"]),
            IsGrouped = context.Scalars.Word(fields["grouped"], "false", "true") == 1,
            Combiner = context.Scalars.Text(fields["combine"], "the name of a function"),
            DurableOutput = context.Scalars.Word(fields["durable_output"], "false", "true") == 1,
        };
        Report(context, entry, gather.FindError());
        return gather;
    }

    private static KeyPattern? ReadPattern(ManifestContext context, YamlEntry? entry)
    {
        const string Expected = "a key pattern such as 'text_{}'";
        if (context.Scalars.Text(entry, Expected) is not { } text)
        {
            return null;
        }

        if (!KeyPattern.TryParse(text, out var pattern, out var reason))
        {
            context.Errors.Add(entry!.Value, $"The key pattern '{text}' {reason}", Expected);
        }

        return pattern;
    }

    private static void Report(ManifestContext context, YamlEntry entry, string? error)
    {
        if (error is not null)
        {
            context.Errors.Add(entry.Key, error);
        }
    }
}
