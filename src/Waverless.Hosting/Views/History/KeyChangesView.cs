using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Kv;

namespace Waverless.Hosting.Views;

/// <summary>Returns the changes of a key. Runs on the node that owns the key's partition.</summary>
internal sealed class KeyChangesView(KeyHistory past) : INodeView
{
    public const string ViewName = "kv/changes";

    public string Name => ViewName;

    public bool IsPublic => false;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (KeyArguments.Read(query, out var about) is { } refused)
        {
            return new(refused);
        }

        if (!query.TryGetNumber("limit", 1, HistoryLimits.PageMax, 100, out var limit))
        {
            return new(
                ViewResponse.Error(ViewResponse.BadRequest, "Expected 'limit' from 1 to 1000.")
            );
        }

        if (!past.HasChanges)
        {
            throw new StorageException(
                StorageError.Unsupported,
                "A custom storage engine cannot list the changes of a key. Use a watch instead."
            );
        }

        var moment = new ChangeQuery(about.UpTo, about.UntilMs, (int)limit);
        var found = past.Read(about.Partition, about.Key, moment);
        var next = found.IsLast ? null : $"{found.Changes[^1].Number}";
        var list = new KvChangeList([.. found.Changes.Select(Describe)], found.Floor + 1, next);
        return new(ApiJson.ResponseOf(list));
    }

    private static KvChangeInfo Describe(KeyChange change) =>
        new(
            change.Number,
            DateTimeOffset.FromUnixTimeMilliseconds(change.TimeMs),
            change.Kind.ToString().ToLowerInvariant(),
            change.Value is { } value ? BlobDescriptor.Decode(value)?.Length ?? value.Length : null,
            change.Writer is { } by ? new(by.Function.ToString(), by.Invocation.ToString()) : null,
            // Omitted: the requesting node adds this member from the history of all nodes.
            SetOff: null!
        );
}
