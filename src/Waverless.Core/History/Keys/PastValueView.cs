using Waverless.Views;

namespace Waverless.History;

/// <summary>
/// Returns the value of a key at a past revision or time. Runs on the node that owns the key's
/// partition.
/// </summary>
internal sealed class PastValueView(KeyHistory past) : INodeView
{
    public const string ViewName = "kv/as-of";
    public const string State = "state";
    public const string Revision = "revision";
    public const string Value = "value";
    public const string Seen = "seen";

    public string Name => ViewName;

    public bool IsPublic => false;

    public IViewMerge? Merge => null;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (KeyArguments.Read(query, out var about) is { } refused)
        {
            return refused;
        }

        // A future time is accepted, because clocks differ. A future revision is rejected.
        var last = await past.GetRevisionAsync(about.Partition, ct);
        if (about.UpTo > last && about.UpTo != long.MaxValue)
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"Revision {about.UpTo} does not exist. The latest revision of partition "
                    + $"{about.Partition} is {last}."
            );
        }

        var found = await past.AsOfAsync(about.Partition, about.Key, about.UpTo, about.UntilMs, ct);
        return ViewResponse.Of(json =>
        {
            json.WriteString(State, found.State.ToString());
            json.WriteNumber(Revision, found.Number);
            json.WriteNumber(Seen, last);
            if (found.Value is { } value)
            {
                json.WriteBase64String(Value, value);
            }
        });
    }
}
