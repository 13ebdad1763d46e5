using System.Collections.Immutable;
using System.Net.Http.Headers;

namespace Waverless.Apps.Reading;

/// <summary>
/// Reads a function's entry in a manifest. Supports the current and the older manifest format.
/// </summary>
internal sealed class FunctionReader(ManifestContext context, FunctionManifest defaults)
{
    public FunctionManifest Read(YamlEntry entry)
    {
        if (NameRules.RefuseFunction(entry.Name) is { } reason)
        {
            var message = $"The function name {entry.Key.Kind} {reason}";
            context.Errors.Add(entry.Key, message, NameRules.Expected);
        }

        var named = defaults with { Name = entry.Name, Line = entry.Key.Line };
        var first =
            entry.Value is YamlMapping mapping
            && (mapping.Find("event") ?? mapping.Find("args")) is not null;
        return first
            ? LegacyFunctionReader.Read(context, entry, named)
            : ReadPresent(entry.Value, named);
    }

    private FunctionManifest ReadPresent(YamlNode node, FunctionManifest named)
    {
        var what = $"The function '{named.Name}'";
        var fields = Fields.Of(node, ManifestKeys.Function, what, context.Errors);
        var keys = new KvsReader(context, named.Name).Read(fields["kvs"], sorted: false);
        var conditions = new ConditionReader(context, keys.Grants).Read(
            fields["condition"],
            out var set
        );
        var http = HttpReader.Read(context, fields, out var any);
        var function = SettingsReader.Apply(context, fields, named) with
        {
            Http = http,
            HttpAny = any,
            ContentType = ReadContentType(fields["content_type"], http),
            Rpc = context.Scalars.Flag(fields["rpc"]),
            Messages = context.Scalars.Flag(fields["messages"]),
            Sends = SendsReader.Read(context, fields["sends"]),
            Calls = Lists.Words(
                context,
                fields["calls"],
                SendsReader.TargetsMax,
                word => NamePattern.IsAddress(word) ? null : NamePattern.AddressExpected
            ),
            FormerNames = Lists.Words(
                context,
                fields["former_names"],
                FunctionManifest.FormerNamesMax,
                word => NameRules.RefuseFunction(word) is null ? null : NameRules.Expected
            ),
            DeadLettersOf = DeadLettersReader.Read(context, fields["dead_letters"]),
            Kvs = keys.Grants,
            Triggers = [.. conditions, .. keys.Triggers],
            IsOnEveryNode = context.Scalars.Word(fields["every_node"], "false", "true") == 1,
            Timer = TimerReader.Read(context, fields["timer"]),
            Split = StageReader.ReadSplit(context, fields["split"]),
            Gather = StageReader.ReadGather(context, fields["gather"]),
            Home = HomeReader.Read(context, fields["partition"]),
            Tenants = context.Scalars.Word(fields["tenants"], "each", "across") switch
            {
                null => TenantMode.Own,
                0 => TenantMode.Each,
                _ => TenantMode.Across,
            },
        };

        // As in the original, both values mean the same for code in a sandbox or a process.
        _ = context.Scalars.Word(fields["sync"], "sync", "async");
        if (fields["debounce"] is { } debounce)
        {
            function = function with
            {
                Debounce = DebounceReader.Read(context, debounce, function),
            };
        }

        if (fields["tool"] is { } tool)
        {
            function = function with { Tool = ToolReader.Read(context, tool, function) };
        }

        if (function.Commit == CommitMode.Atomic)
        {
            CheckForeignWrites(fields["kvs"], function);
        }

        return set is null ? function : function.WithAllKeys(set);
    }

    /// <summary>
    /// Reports an error if a function with atomic commits requests write access to keys of another
    /// app.
    /// </summary>
    private void CheckForeignWrites(YamlEntry? kvs, FunctionManifest function)
    {
        // The two lists line up, because function.Kvs has one grant for each entry of 'kvs', even for
        // an entry with errors.
        foreach (var (entry, grant) in Entries(kvs).Zip(function.Kvs))
        {
            if (SharingRules.IsForeignWrite(grant))
            {
                context.Errors.Add(
                    entry.Key,
                    $"'{grant.Pattern}' requests {grant.Operations & ~KeyOperations.Get}, but "
                        + $"'{function.Name}' has 'commit: atomic', which can write only keys "
                        + "of its own app",
                    SharingRules.ExpectedCommit["expected ".Length..]
                );
            }
        }
    }

    private static ImmutableArray<YamlEntry> Entries(YamlEntry? kvs) =>
        kvs?.Value is YamlMapping mapping ? mapping.Entries : [];

    private string? ReadContentType(YamlEntry? entry, ImmutableArray<HttpTrigger> http)
    {
        if (context.Scalars.Text(entry, ContentTypeSyntax.Expected) is not { } type)
        {
            return null;
        }

        if (!ContentTypeSyntax.IsValid(type))
        {
            var reason = $"'{type}' is not a media type";
            context.Errors.Add(entry!.Value, reason, ContentTypeSyntax.Expected);
        }
        else if (http.Any(trigger => trigger.IsCgi || trigger.Call == CallKind.Direct))
        {
            context.Errors.Add(
                entry!.Key,
                "'content_type' has no effect with 'answer: cgi' or 'call: direct'",
                "a Content-Type header in the function's response"
            );
        }

        return type;
    }
}

/// <summary>Checks the media type that a function declares for its responses.</summary>
internal static class ContentTypeSyntax
{
    public const string Expected = "a media type such as 'text/html; charset=utf-8'";

    public static bool IsValid(string type) =>
        !type.AsSpan().ContainsAnyExceptInRange(' ', '~')
        && MediaTypeHeaderValue.TryParse(type, out var parsed)
        && parsed.MediaType?.Contains('*', StringComparison.Ordinal) == false;
}
