using System.Text;
using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv.Messages;

/// <summary>Finds the partition keys of messages, timers and workflows.</summary>
internal static class WorkKeys
{
    /// <summary>Returns the key of new work for a function of a keyed app. Null if it has none.</summary>
    /// <param name="function">Function that does the work.</param>
    /// <param name="payload">Input of the function.</param>
    /// <param name="inherited">Key of the invocation of the same app that starts the work.</param>
    public static string? Of(
        DeployedFunction function,
        ReadOnlySpan<byte> payload,
        string? inherited
    ) =>
        (
            function.Plan.Find<IKeyAuthority>() is null
                ? function.Manifest.PartitionBy?.InPayload(payload)
                : null
        ) ?? (function.NeedsFirstPartition ? null : inherited);

    /// <summary>Returns the key of new work, or the reason why its sender must not start the work.</summary>
    /// <param name="function">Function that does the work.</param>
    /// <param name="given">Key that the sender has set, not encoded. Null if there is none.</param>
    /// <param name="payload">Input of the function.</param>
    /// <param name="inherited">Key of the invocation of the same app that starts the work.</param>
    /// <param name="sender">Context of the sender.</param>
    public static FoundKey Find(
        DeployedFunction function,
        string? given,
        ReadOnlySpan<byte> payload,
        string? inherited,
        in WorkContext sender
    )
    {
        if (function.Plan.Find<IKeyAuthority>() is { } authority)
        {
            var assigned = authority.Assign(function, sender, given, inherited);
            return assigned.Key is null
                ? assigned
                : function.Manifest.PartitionBy?.Compare(assigned, default, payload) ?? assigned;
        }

        if (function.Manifest.PartitionBy is not { } source)
        {
            return new(
                given is null
                    ? Of(function, payload, inherited)
                    : function.App.Manifest.EncodeKey(given),
                given
            );
        }

        var own = given is null ? default : source.Parse(given);
        var found = source.Find(default, payload);
        var key = own.Key ?? found.Key ?? inherited;
        var mismatch =
            (found.Key ?? key) == key
                ? null
                : $"is '{found.Text}' in the payload, but '{own.Text}' in the options; expected one key";
        return new(key, own.Text ?? found.Text, own.Error ?? found.Error ?? mismatch);
    }

    /// <summary>Returns the key with which a function runs an event. Null if there is none.</summary>
    public static string? Of(DeployedFunction function, EventRecord record)
    {
        var app = function.App;
        if (
            app.Manifest.IsKeyed
            && function.Plan.Find<IKeyAuthority>() is { } authority
            && authority.TryFind(function, record, out var assigned)
        )
        {
            return assigned;
        }

        if (record.Kind.IsKeyChange())
        {
            var takesKey = app.Manifest.IsKeyed
                ? !function.NeedsFirstPartition
                : app.Declared.Count > 1;
            return takesKey
                ? function.Manifest.PartitionBy?.InEvent(record)
                    ?? InDataKey(app.Declared, record.Key.Span)
                : null;
        }

        if (record.PartitionKey is not null || !app.Manifest.IsKeyed)
        {
            // A workflow keeps its key, so the message that starts the workflow keeps it too.
            return
                function.Manifest.PartitionBy is { } source
                && PredatesKeyChange(app, record.CreatedMs)
                && !record.Has(EventTraits.Addressed)
                ? source.InEvent(record) ?? record.PartitionKey
                : record.PartitionKey;
        }

        if (record.Has(EventTraits.Continues))
        {
            return null;
        }

        return function.Manifest.PartitionBy?.InEvent(record)
            ?? (
                PredatesKeys(app.Partitions, record.CreatedMs)
                    ? OfEarlierWork(function, record.Body.Span)
                    : null
            );
    }

    /// <summary>Returns the key of work that was stored before its app had keys, or null.</summary>
    public static string? OfEarlierWork(DeployedFunction function, ReadOnlySpan<byte> payload)
    {
        if (
            (
                InTriggerKey(function, payload) ?? function.Manifest.PartitionBy?.InPayload(payload)
            ) is
            { } declared
        )
        {
            return declared;
        }

        foreach (var source in function.ImpliedKeySources)
        {
            if (source.InPayload(payload) is { } key)
            {
                return key;
            }
        }

        return null;
    }

    private static string? InTriggerKey(DeployedFunction function, ReadOnlySpan<byte> input)
    {
        if (!function.Manifest.Traits.StoresTriggerKey || function.NeedsFirstPartition)
        {
            return null;
        }

        var key = function.Manifest.PartitionBy?.InKey(input);
        foreach (var trigger in function.Manifest.Triggers)
        {
            if (trigger.Pattern.App is null && trigger.Pattern.Matches(input))
            {
                return key ?? InDataKey(function.App.Declared, input);
            }
        }

        return key;
    }

    /// <summary>Returns whether an app's data had no partition keys at a time.</summary>
    public static bool PredatesKeys(KeyPartitioner layout, long timeMs)
    {
        foreach (var former in layout.Former)
        {
            if (!former.Partitions.IsKeyed && timeMs <= former.EndedMs)
            {
                return true;
            }
        }

        return !layout.IsKeyed;
    }

    /// <summary>Returns whether an app has partitioned its data by another value since a time.</summary>
    public static bool PredatesKeyChange(DeployedApp app, long timeMs)
    {
        var layout = app.Partitions;
        foreach (var former in layout.Former)
        {
            if (!former.Replaced.IsEmpty && timeMs <= former.EndedMs)
            {
                return true;
            }
        }

        return app.LayoutGate.IsChanging && HasConflict(layout, app.Declared);
    }

    private static bool HasConflict(KeyPartitioner stored, KeyPartitioner declared) =>
        stored.Rules.Except(declared.Rules).Any(rule => declared.Rules.Any(rule.ConflictsWith));

    /// <summary>Returns the first partition key in the data keys of a commit, or null.</summary>
    public static string? InCommit(KeyPartitioner declared, Commit commit)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.HasDataKey && InDataKey(declared, operation.Key) is { } key)
            {
                return key;
            }
        }

        return null;
    }

    /// <summary>Returns the reason for refusing a payload whose key member is unset, or null.</summary>
    /// <remarks>A member of a value type that the sender has left unset is serialized like a key.</remarks>
    public static string? FindUnset(
        DeployedFunction sender,
        string? senderKey,
        DeployedFunction function,
        string? key
    ) =>
        senderKey is not null
        && (key ?? senderKey) != senderKey
        && function.Manifest.PartitionBy?.Member is { } member
        && key == member.DefaultText
        && sender.HasKeyKindOf(function)
            ? Invalid(
                function,
                $"has its default value in {member}, but '{sender.Address}' has another key. Set the "
                    + $"member, or select the key {key} with PartitionKey, InPartition or ForKey"
            )
            : null;

    /// <summary>Returns the reason for refusing work that lacks the key that its function declares.</summary>
    public static string Missing(DeployedFunction function, string fix) =>
        function.Plan.Find<IKeyAuthority>()?.Describe(function, null)
        ?? $"'{function.Address}' is partitioned by '{function.Manifest.PartitionBy?.Name}', but "
            + $"neither the payload nor the sender has a partition key. {fix}";

    /// <summary>Returns the reason for refusing work with the given <see cref="FoundKey.Error"/>.</summary>
    public static string Invalid(DeployedFunction function, string error) =>
        function.Plan.Find<IKeyAuthority>()?.Describe(function, error)
        ?? $"The partition key '{function.Manifest.PartitionBy?.Name}' of "
            + $"'{function.Address}' {error}.";

    public static string? InDataKey(KeyPartitioner declared, ReadOnlySpan<byte> key) =>
        !key.StartsWith("@"u8) && declared.ValueIn(key) is { IsEmpty: false } value
            ? Encoding.UTF8.GetString(value)
            : null;
}
