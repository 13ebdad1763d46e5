using Waverless.Kv;
using Waverless.Views;

namespace Waverless.History;

/// <summary>
/// An internal view that returns the encoded history record of an invocation. Other nodes use this
/// view to replay the invocation.
/// </summary>
internal sealed class HistoryRecordView(InvocationHistory? history) : INodeView
{
    public const string ViewName = "invocations/record";
    public const string Record = "record";

    public string Name => ViewName;

    public bool IsPublic => false;

    public IViewMerge? Merge { get; } = new SingleNodeMerge();

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var entry =
            history is not null && HistoryId.TryParse(query["id"], out var id)
                ? await history.FindAsync(id)
                : null;
        return entry is null
            ? HistoryEntryView.NotFound(query)
            : ViewResponse.Of(json => json.WriteBase64String(Record, HistoryCodec.Encode(entry)));
    }
}
