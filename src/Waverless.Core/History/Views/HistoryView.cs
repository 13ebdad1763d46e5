using Waverless.Views;

namespace Waverless.History;

/// <summary>A view of the invocations that have ended on a node, newest first.</summary>
internal sealed class HistoryView(InvocationHistory? history) : INodeView
{
    public const string ViewName = "invocations";

    public string Name => ViewName;

    public IViewMerge? Merge { get; } =
        new MergedList(ViewName, HistoryJson.Cursor, isDescending: true);

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (!HistoryQuery.TryRead(query, out var filter, out var problem))
        {
            return ViewResponse.Error(ViewResponse.BadRequest, problem!);
        }

        var page = history is null
            ? new HistoryPage([], IsLast: true)
            : await history.ListAsync(filter);
        return ViewResponse.Of(json =>
        {
            json.WriteStartArray(ViewName);
            foreach (var entry in page.Entries)
            {
                HistoryJson.Write(json, entry);
            }

            json.WriteEndArray();
            if (!page.IsLast)
            {
                json.WriteString("next", HistoryCursor.Of(page.Entries[^1]).ToString());
            }
        });
    }
}
