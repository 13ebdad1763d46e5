using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Transactions;

/// <summary>
/// A savepoint in the buffered writes of an atomic function that processes a batch of events. If
/// one event fails, only the writes for that event are removed. Not thread-safe.
/// </summary>
internal sealed class BatchSavepoint(EventBatch batch)
{
    // Previous values of the keys that were written for the current event.
    private readonly Dictionary<
        KvKey,
        (bool WasThere, byte[]? Value, Baggage? Baggage)
    > _overwritten = [];
    private CommitMark _mark;
    private int _messages;
    private bool _isDirty;
    private int _event = EventBatch.AllEvents;

    /// <summary>
    /// Call this method before adding writes. The first call for each event sets the savepoint.
    /// Returns false if the current event has failed. The caller must then ignore the writes.
    /// </summary>
    public bool Begin(Commit commit, int messages)
    {
        if (batch.Current != _event)
        {
            _event = batch.Current;
            _mark = commit.Mark();
            _messages = messages;
            _overwritten.Clear();
        }

        _isDirty = true;
        batch.MarkWritten();
        return batch.Succeeded(_event);
    }

    /// <summary>Returns whether the current event has written a key.</summary>
    public bool Contains(KvKey key) => _event == batch.Current && _overwritten.ContainsKey(key);

    /// <summary>Saves the previous value of a key before it is written.</summary>
    public void SavePrevious(
        KvKey key,
        SortedDictionary<KvKey, byte[]?> written,
        Dictionary<KvKey, Baggage>? baggage
    )
    {
        var wasThere = written.TryGetValue(key, out var value);
        _overwritten.TryAdd(
            key,
            (wasThere, value, baggage?.TryGetValue(key, out var own) == true ? own : null)
        );
    }

    /// <summary>Removes the writes of the current event if it has failed.</summary>
    public void DropFailed(
        Commit commit,
        SortedDictionary<KvKey, byte[]?> written,
        List<Message>? messages,
        Dictionary<KvKey, Baggage>? baggage
    )
    {
        if (batch.Succeeded(_event) || !_isDirty)
        {
            return;
        }

        _isDirty = false;
        commit.ResetTo(_mark);
        messages?.RemoveRange(_messages, messages.Count - _messages);
        foreach (var (key, before) in _overwritten)
        {
            baggage?.Remove(key);
            if (before.Baggage is { } own)
            {
                baggage![key] = own;
            }

            if (before.WasThere)
            {
                written[key] = before.Value;
            }
            else
            {
                written.Remove(key);
            }
        }

        _overwritten.Clear();
    }
}
