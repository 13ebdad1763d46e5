using Waverless.Kv;
using Waverless.Views;

namespace Waverless.History;

/// <summary>
/// A view of a single history entry, including its input, output and log lines.
/// </summary>
internal sealed class HistoryEntryView(InvocationHistory? history) : INodeView
{
    public const string ViewName = "invocations/detail";

    public string Name => ViewName;

    public IViewMerge? Merge { get; } = new SingleNodeMerge();

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var entry =
            history is not null && HistoryId.TryParse(query["id"], out var id)
                ? await history.FindAsync(id)
                : null;
        return entry is null
            ? NotFound(query)
            : ViewResponse.Of(json =>
            {
                HistoryJson.WriteMembers(json, entry);
                HistoryJson.WriteDetails(json, entry);
            });
    }

    public static ViewResponse NotFound(ViewQuery query) =>
        ViewResponse.Error(
            ViewResponse.NotFound,
            $"The history does not contain the invocation '{query["id"]}'; it may have been "
                + "deleted. Use an id from the list of invocations."
        );
}
