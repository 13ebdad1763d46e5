using System.Text.Json;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>locks</c>: the locked keys, with the number of holders and waiting invocations.
/// </summary>
internal sealed class LocksView(Node node) : INodeView
{
    private const string Id = "id";

    private static readonly MergedList Merged = new("locks", Id, isDescending: false);

    public string Name => "locks";

    public IViewMerge? Merge => Merged;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return new(refused);
        }

        var app = query["app"];
        var locks = node.Locks.States().Where(one => app is null || one.Name.Partition.App == app);
        return new(
            ViewResponse.Of(json => page.Write(json, "locks", locks, IdOf, one => Write(json, one)))
        );
    }

    private static string IdOf(LockState one) => $"{one.Name.Partition}/{one.Name.Key}";

    private static void Write(Utf8JsonWriter json, LockState one)
    {
        json.WriteString(Id, IdOf(one));
        json.WriteString("app", one.Name.Partition.App);
        json.WriteNumber("partition", one.Name.Partition.Number);
        KeyJson.Write(json, one.Name.Key.Span);
        json.WriteString("mode", one.Mode == LockMode.Read ? "read" : "write");
        json.WriteNumber("holders", one.Holders);
        json.WriteNumber("waiting", one.Waiting);
        if (one.DeadlineMs > 0)
        {
            var expires = DateTimeOffset.FromUnixTimeMilliseconds(one.DeadlineMs);
            json.WriteString("expires", NodeDetails.Utc(expires));
        }
    }
}
