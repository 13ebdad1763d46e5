using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Invocations.Idempotency;

/// <summary>
/// Finds idempotency records from before a change of the layout, the level, the tenants or a function's name.
/// </summary>
/// <remarks>These records do not change, so a read before the commit is enough.</remarks>
internal sealed class FormerRecords(CommitPipeline commits, TimeSpan retention)
{
    /// <summary>Time for which idempotency keys are kept.</summary>
    public TimeSpan Retention => retention;

    /// <summary>Returns where an earlier record of an operation may still exist.</summary>
    /// <param name="layout">Current layout of the app. Null if the app is not deployed.</param>
    /// <param name="current">Place of a new record.</param>
    /// <param name="key">Partition key of the operation. Null if it has none.</param>
    /// <param name="partitionIn">Returns the operation's partition in a layout.</param>
    public IEnumerable<(PartitionId Home, RecordScope Scope)> PlacesOf(
        KeyPartitioner? layout,
        (PartitionId Home, RecordScope Scope) current,
        string? key,
        Func<KeyPartitioner, int> partitionIn
    ) =>
        layout is not { Former.IsEmpty: false } && current.Scope.Tenant is null
            ? []
            : (
                from former in layout?.Former ?? []
                where IsRetained(former)
                from scope in RecordScope
                    .In(former.Partitions, key, current.Scope.Tenant)
                    .WithShared
                select (layout!.IdOf(partitionIn(former.Partitions)), scope)
            ).Union(current.Scope.WithShared.Skip(1).Select(shared => (current.Home, shared)));

    /// <summary>Returns where an earlier record of a bound message may still exist.</summary>
    public IEnumerable<(PartitionId Home, RecordScope Scope)> PlacesOf(string app, Message message)
    {
        if (!commits.Catalog.Apps.TryGetValue(message.Resolve(app).App, out var target))
        {
            return [];
        }

        var current = (
            message.PartitionIn(commits.Catalog, app),
            RecordScope.In(target.Partitions, message.PartitionKey, message.KeyTenant)
        );
        var places = PlacesOf(
            target.Partitions,
            current,
            message.PartitionKey,
            layout => message.PartitionIn(target, layout)
        );
        places = KeySpellings.OtherOf(target, message) is { } other
            ? places.Union(PlacesOfSpelling(target.Partitions, other, message.KeyTenant))
            : places;
        return target.OtherNamesOf(message.Target.Function) is [_, ..] names
            ? WithNames(places.Prepend(current), names).Skip(1)
            : places;
    }

    /// <summary>Returns some places, and then the same places under other names of the function.</summary>
    public static IEnumerable<(PartitionId Home, RecordScope Scope)> WithNames(
        IEnumerable<(PartitionId Home, RecordScope Scope)> places,
        IEnumerable<string> names
    ) =>
        places.Concat(
            names.SelectMany(
                _ => places,
                (name, at) => (at.Home, at.Scope with { Function = name })
            )
        );

    /// <summary>Returns where a record may exist under another spelling of its partition key.</summary>
    /// <param name="layout">Current layout of the app.</param>
    /// <param name="key">The other spelling. Null if there is none.</param>
    /// <param name="tenant">Tenant of the idempotency key.</param>
    public IEnumerable<(PartitionId Home, RecordScope Scope)> PlacesOfSpelling(
        KeyPartitioner layout,
        string? key,
        string? tenant
    )
    {
        if (key is null || !layout.IsKeyed)
        {
            return [];
        }

        var place = (layout.IdOfValue(key), new RecordScope(key, tenant));
        return PlacesOf(layout, place, key, one => one.IdOfValue(key).Number).Prepend(place);
    }

    /// <summary>
    /// Returns where earlier layouts have a record under a partition key that the app has since changed or
    /// removed. Such a record belongs to the operation only if its fingerprint matches.
    /// </summary>
    /// <param name="app">App that stores the record.</param>
    /// <param name="function">Function of the operation. Null for a batch.</param>
    /// <param name="tenant">Tenant of the idempotency key.</param>
    /// <param name="keyOf">Returns the key of the record in a scope.</param>
    /// <param name="ct">Cancels the search.</param>
    public ValueTask<(PartitionId Home, RecordScope Scope)[]> SearchAsync(
        string app,
        DeployedFunction? function,
        string? tenant,
        Func<RecordScope, byte[]> keyOf,
        CancellationToken ct
    )
    {
        var layout = commits.Catalog.Apps.GetValueOrDefault(app)?.Partitions;
        var (count, endedMs) = (0, 0L);
        foreach (var former in layout?.Former ?? [])
        {
            if (IsRetained(former) && HadOtherKey(former, layout!, function))
            {
                count = Math.Max(count, former.Partitions.Count);
                endedMs = Math.Max(endedMs, former.EndedMs);
            }
        }

        return count == 0
            ? new([])
            : ScanAsync(layout!, function?.Manifest, count, endedMs, tenant, keyOf, ct);
    }

    /// <summary>Finds the record of a message under a changed or removed partition key, or null.</summary>
    /// <returns>The record, and whether the record can belong to another partition key.</returns>
    public async ValueTask<(PartitionId Home, byte[] Key, bool IsAmbiguous)?> SearchAsync(
        string app,
        Message message,
        CancellationToken ct
    )
    {
        var target = message.Resolve(app);
        commits.Catalog.TryFind(target.App, target.Function, out var function);
        var isOwn = IsKeyIn(function, message.Payload.Span, message.PartitionKey);

        var places = await SearchAsync(
            target.App,
            function,
            message.KeyTenant,
            scope => IdempotencyScope.OfMessage(message, app, scope),
            ct
        );
        (PartitionId, byte[], bool)? match = null;
        foreach (var (home, scope) in places)
        {
            var key = IdempotencyScope.OfMessage(message, app, scope);
            var into = new ArrayBufferWriter<byte>();
            await commits.Engine.GetAsync(home, new KvKey(key), ReadOptions.System, into, ct);
            if (Matches(message, into.WrittenSpan))
            {
                // Only a job returns something that depends on which record matches.
                match = (home, key, !isOwn || (match is not null && message.Tag is not null));
            }
        }

        return match;
    }

    /// <summary>Returns the error for an operation whose earlier record can belong to another key.</summary>
    public static string Ambiguous(FunctionAddress function) =>
        $"A call, message or job for '{function}' with this idempotency key took effect before the app's "
        + "partition key changed, possibly for another key. Use another idempotency key for new work.";

    /// <summary>
    /// Returns whether an operation has no key, or has the key of its payload. Otherwise, a record with the
    /// same fingerprint can belong to another key.
    /// </summary>
    public static bool IsKeyIn(
        DeployedFunction? function,
        ReadOnlySpan<byte> payload,
        string? key
    ) => key is null || function?.Manifest.PartitionBy?.InPayload(payload) == key;

    /// <summary>Returns whether one of the messages can have an earlier record.</summary>
    public bool MayContain(string app, IReadOnlyList<Message> messages)
    {
        for (var index = 0; index < messages.Count; index++)
        {
            if (NeedsRead(messages[index]) && PlacesOf(app, messages[index]).Any())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the messages that have no earlier record, or else an error.</summary>
    public async ValueTask<(List<Message> Fresh, string? Error)> WithoutDuplicatesAsync(
        string app,
        IReadOnlyList<Message> messages,
        CancellationToken ct
    )
    {
        var fresh = new List<Message>();
        foreach (var message in messages)
        {
            var isDuplicate = false;
            foreach (var (home, scope) in NeedsRead(message) ? PlacesOf(app, message) : [])
            {
                var key = new KvKey(IdempotencyScope.OfMessage(message, app, scope));
                var into = new ArrayBufferWriter<byte>();
                var read = await commits.Engine.GetAsync(home, key, ReadOptions.System, into, ct);
                var isOfAny = IsOfAnyTenant(message, home, scope);
                if (isOfAny && Matches(message, into.WrittenSpan))
                {
                    return ([], Ambiguous(message.Resolve(app)));
                }

                isDuplicate |= read.Found && !isOfAny;
            }

            var found =
                !isDuplicate && NeedsRead(message) ? await SearchAsync(app, message, ct) : null;
            if (found is { IsAmbiguous: true })
            {
                return ([], Ambiguous(message.Resolve(app)));
            }

            if (!isDuplicate && found is null)
            {
                fresh.Add(message);
            }
        }

        return (fresh, null);
    }

    /// <summary>Returns whether a place is from before <c>UseTenants</c>, and has no partition key.</summary>
    public bool IsOfAnyTenant(Message message, PartitionId home, RecordScope scope) =>
        scope is (null, null)
        && message.PartitionKey is not null
        && commits.Catalog.Apps.GetValueOrDefault(home.App)?.Manifest.Tenancy is not null;

    private static bool Matches(Message message, ReadOnlySpan<byte> record) =>
        record.Length >= SHA256.HashSizeInBytes
        && MessageFingerprint.Matches(message, record[..SHA256.HashSizeInBytes]);

    private bool IsRetained(FormerLayout former) =>
        commits.NowMs - former.EndedMs < retention.TotalMilliseconds;

    // A function keeps its key if it uses partitioned data, and all of that data keeps its rules.
    private static bool HadOtherKey(
        FormerLayout former,
        KeyPartitioner layout,
        DeployedFunction? function
    )
    {
        if (!former.Partitions.IsKeyed || (layout.IsKeyed && former.Replaced.IsEmpty))
        {
            return false;
        }

        return !layout.IsKeyed
            || former.Replaced.Any(IsUsed)
            || !former.Partitions.Rules.Any(IsUsed);

        bool IsUsed(PartitionRule rule) =>
            function?.Manifest.Kvs.Any(grant => grant.Pattern.Intersects(rule.Pattern)) == true;
    }

    private async ValueTask<(PartitionId Home, RecordScope Scope)[]> ScanAsync(
        KeyPartitioner layout,
        FunctionManifest? function,
        int count,
        long endedMs,
        string? tenant,
        Func<RecordScope, byte[]> keyOf,
        CancellationToken ct
    )
    {
        // A record that expires later belongs to another key of the current layout.
        var lastMs = layout.IsKeyed ? endedMs + (long)retention.TotalMilliseconds : long.MaxValue;
        string?[] names = [function?.Name, .. function?.FormerNames ?? []];
        var scopes = names
            .Distinct()
            .SelectMany(name => new RecordScope(null, tenant) { Function = name }.WithShared);
        var all = await Enumerable
            .Range(0, count)
            .SelectMany(_ => scopes, (number, scope) => InAsync(layout.IdOf(number), scope))
            .AllEndedAsync();
        return [.. all.SelectMany(places => places)];

        async Task<List<(PartitionId, RecordScope)>> InAsync(PartitionId home, RecordScope scope)
        {
            var prefix = keyOf(scope);
            var places = new List<(PartitionId, RecordScope)>();
            var range = KvRange.Prefix(new KvKey(prefix));
            while (true)
            {
                var page = await commits.Engine.ScanAsync(home, range, ReadOptions.System, ct);
                foreach (var entry in page.Entries.Where(entry => entry.DeadlineMs <= lastMs))
                {
                    var key = Encoding.UTF8.GetString(entry.Key.Span[prefix.Length..]);
                    places.Add((home, scope with { PartitionKey = key }));
                }

                if (page.Next is not { } next)
                {
                    return places;
                }

                range = range.ContinueAt(next);
            }
        }
    }

    // The sender of a job needs the id of the earlier job, so the job queue reads its record.
    public static bool NeedsRead(Message message) =>
        message is { Options.IdempotencyKey: not null, Tag: null };
}
