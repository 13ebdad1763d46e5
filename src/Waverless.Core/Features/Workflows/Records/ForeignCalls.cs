using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the calls to other apps that the exported workflows of an app await.</summary>
internal sealed class ForeignCalls(string? app) : IExportCheck
{
    private readonly Dictionary<(KvKey History, long Step), string> _calls = [];

    public string? MissingWork =>
        _calls.Values.FirstOrDefault() is { } awaited
            ? $"A workflow was waiting for '{awaited}' in another app."
            : null;

    public void Add(KvEntry record)
    {
        // Only the history of an ended workflow expires.
        if (record.DeadlineMs != 0)
        {
            return;
        }

        var (history, items) = (
            new KvKey(record.Key.Utf8[..^sizeof(int)]),
            new List<HistoryItem>()
        );
        HistoryRecord.Decode(record.Value, items, []);
        foreach (var item in items)
        {
            if (
                item is { Kind: HistoryKind.Call, IsRejected: false }
                && FunctionAddress.Parse(item.Name).App != app
            )
            {
                _calls[(history, item.Step)] = item.Name;
            }
            else if (item.Kind is HistoryKind.Completed or HistoryKind.Failed)
            {
                _calls.Remove((history, item.Step));
            }
        }
    }
}
