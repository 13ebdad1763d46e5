using System.Globalization;
using System.Text;

namespace Waverless.Apps.Packaging;

/// <summary>
/// Formats a manifest as text for the package hash. Settings appear in a fixed order, one per line.
/// </summary>
/// <remarks>
/// Existing packages must keep their hash, so newer settings are included only if they are set.
/// <para>
/// For an app with files, the text omits <c>idempotent</c>, <c>retry</c>, <c>batch</c>, <c>history</c>,
/// <c>quota</c>, <c>scheduler</c> and <c>answer</c>. If the app has a manifest file, these settings
/// still affect the hash, because the file is hashed too.
/// </para>
/// </remarks>
internal static class ManifestText
{
    // Apps with the same stored manifest share their functions, so a starting node formats them once.
    private static Formatted? s_last;

    public static string Describe(AppManifest manifest)
    {
        var common = Format(manifest);
        var text = new StringBuilder(common.Functions.Length + (2 * common.Limits.Length));
        Line(text, $"app {manifest.Name} default {manifest.DefaultFunction}");
        Line(text, $"partitions {manifest.Partitions} limits {common.Limits}");
        if (manifest.Snapshot is { } snapshot)
        {
            Line(text, $"snapshot {snapshot.WarmUp}");
        }

        if (manifest.Drain is { } drain)
        {
            Line(text, $"drain {drain}");
        }

        foreach (var share in manifest.Shares)
        {
            Line(text, $"share {share.App} {share.Pattern} {share.Operations}");
        }

        foreach (var (_, name, limit) in manifest.NamedLimits)
        {
            var (rate, perKey, breaker) = (limit.Rate, limit.RatePerKey, limit.CircuitBreaker);
            Line(text, $"limit {name} {limit.Concurrency} {rate?.Count} {rate?.Period}");
            Line(text, $"per key {limit.ConcurrencyPerKey} {perKey?.Count} {perKey?.Period}");
            Line(text, $"breaker {breaker?.Failures} {breaker?.Pause} {breaker?.IsPerKey}");
        }

        text.Append(common.Functions);
        if (manifest.IsManaged)
        {
            DescribeManaged(text, manifest);
        }

        return text.ToString();
    }

    private static Formatted Format(AppManifest manifest)
    {
        if (
            s_last is { } last
            && last.Source.Functions == manifest.Functions
            && ReferenceEquals(last.Source.Limits, manifest.Limits)
        )
        {
            return last;
        }

        var text = new StringBuilder();
        foreach (var function in manifest.Functions)
        {
            Describe(text, function);
        }

        var formatted = new Formatted(manifest, $"{manifest.Limits}", text.ToString());
        return manifest.IsManaged ? formatted : s_last = formatted;
    }

    /// <summary>Adds the settings of an app that has no manifest file, if they are set.</summary>
    private static void DescribeManaged(StringBuilder text, AppManifest manifest)
    {
        if (manifest is not { Quota: null, Scheduler: null, IsKeyed: false })
        {
            Line(
                text,
                $"keyed {manifest.IsKeyed} quota {manifest.Quota} scheduler {manifest.Scheduler}"
            );
        }

        if (manifest.OutputQuota is { } bytes)
        {
            Line(text, $"output quota {bytes}");
        }

        foreach (var pattern in manifest.Tenancy?.Shared ?? [])
        {
            Line(text, $"shared by tenants {pattern}");
        }

        foreach (var rule in manifest.Rules)
        {
            Line(text, $"rule {rule.Pattern} {rule.Placeholder}");
        }

        foreach (var one in manifest.Functions)
        {
            if (one is not { PartitionBy: null, Idempotent: false })
            {
                Line(
                    text,
                    $"{one.Name} key {one.PartitionBy?.Declaration} idempotent {one.Idempotent}"
                );
            }
        }
    }

    private static void Describe(StringBuilder text, FunctionManifest function)
    {
        Line(text, $"function {function.Name} rpc {function.Rpc}");
        Line(text, $"limits {function.Limits}");
        if (function.Limits.BacklogPerKey is { } quota)
        {
            Line(text, $"backlog per key {quota}");
        }

        Line(text, $"modes {function.Instance} {function.Commit} {function.Isolation}");
        // If the manifest uses the Windows name of a time zone, hash that name instead of the IANA
        // name. Otherwise, the hashes of stored packages would change.
        var timer = function.Timer?.Describe(function.Timer.WindowsZone ?? function.Timer.Zone);
        Line(text, $"events {function.ValueAtEvent} {function.OnPoison} {timer}");
        Line(text, $"home {function.Home}");
        Line(text, $"nodes {function.Affinity.NodesMax}");
        foreach (var id in function.Affinity.NodeIds)
        {
            Line(text, $"node {id}");
        }

        foreach (var http in function.Http)
        {
            var route = http.Route is null ? "" : $" {http.Route}";
            Line(text, $"http {http.Method} {http.Call}{route}");
            if (http is not { IsAny: false, OwnsPaths: null, Stream: null })
            {
                Line(text, $"any {http.IsAny} paths {http.OwnsPaths} stream {http.Stream}");
            }
        }

        foreach (var grant in function.Kvs)
        {
            var partition = grant.PartitionPlaceholder;
            Line(text, $"kv {grant.Pattern} {grant.Operations} {partition}");
        }

        foreach (var trigger in function.Triggers)
        {
            Line(text, $"trigger {trigger.Kind} {trigger.Pattern} {trigger.Condition}");
        }

        // This setting is omitted when it is not set, so that packages from earlier releases of
        // Waverless keep their hash.
        if (function.Messages)
        {
            Line(text, $"messages {function.Messages}");
        }

        if (function.Tenants != TenantMode.Own)
        {
            Line(text, $"tenants {function.Tenants}");
        }

        if (function.Tool is { } tool)
        {
            Line(
                text,
                $"tool {tool.Task} {tool.Name} {tool.Description?.Length} {tool.Description}"
            );
        }

        if (function.Debounce is { } debounce)
        {
            Line(text, $"debounce {debounce.Quiet} {debounce.DelayMax}");
        }

        if (function.Split is { } split)
        {
            Line(
                text,
                $"split {split.Size} {split.RecordSize} {split.InputMax} {split.Key} {split.Delimiter}"
                    + $"{split.FormatText}"
            );
        }

        if (function.Gather is { } gather)
        {
            Line(text, $"gather {gather.From} {gather.Shares} {gather.Output}");
        }

        if (function.Gather is { IsGrouped: true } or { Combiner: not null })
        {
            Line(text, $"pairs {function.Gather.IsGrouped} {function.Gather.Combiner}");
        }

        if (function is { Split.DurableOutput: true } or { Gather.DurableOutput: true })
        {
            Line(text, $"durable_output");
        }

        if (function.AllKeys is { } set)
        {
            Line(text, $"all keys {set}{(set.IsAcross ? " across" : "")}");
        }

        if (function.IsOnEveryNode)
        {
            Line(text, $"on every node {function.IsOnEveryNode}");
        }

        if (function.ContentType is { } type)
        {
            Line(text, $"content type {type}");
        }

        foreach (var name in function.FormerNames)
        {
            Line(text, $"former {name}");
        }

        if (function.DeadLettersOf is { } handled)
        {
            Line(text, $"dead letters {string.Join(' ', handled)}");
        }

        foreach (var use in function.LimitedBy)
        {
            Line(text, $"limited by {use.Name} {use.Cost}");
        }

        foreach (var target in function.Calls)
        {
            Line(text, $"calls {target}");
        }

        foreach (var target in function.Sends)
        {
            Line(text, $"sends {target}");
        }

        foreach (var (name, value) in function.Env)
        {
            Line(text, $"env {name}={value.Length}:{value}");
        }

        foreach (var (name, value) in function.Config)
        {
            Line(text, $"config {name.Length}:{name}={value.Length}:{value}");
        }

        foreach (var name in function.Secrets)
        {
            Line(text, $"secret {name}");
        }

        if (function.Wasi is { } wasi)
        {
            Line(text, $"wasi {wasi.HasCleanEnvironment} {wasi.HasWritableFiles} {wasi.TempBytes}");
            foreach (var argument in wasi.Arguments)
            {
                Line(text, $"argument {argument.Length}:{argument}");
            }
        }

        foreach (var name in function.Sensitive)
        {
            Line(text, $"sensitive {name}");
        }

        foreach (var word in function.Affinity.Tags.Concat(function.HttpOut))
        {
            Line(text, $"word {word}");
        }
    }

    private static void Line(
        StringBuilder text,
        [System.Runtime.CompilerServices.InterpolatedStringHandlerArgument(nameof(text))]
            ref StringBuilder.AppendInterpolatedStringHandler line
    ) => text.Append(CultureInfo.InvariantCulture, ref line).Append('\n');

    private sealed record Formatted(AppManifest Source, string Limits, string Functions);
}
