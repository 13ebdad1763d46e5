using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Serialization;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Finds the stored message of an expired idempotency record. Thread-safe.</summary>
/// <remarks>
/// A record has the id of its message, but not the due time by which messages are sorted. One scan of a
/// function's messages serves all records up to that revision, so it repeats about once per retention time.
/// The limits of the backlog and of delayed messages bound its memory.
/// </remarks>
internal sealed class WaitingMessages(
    IKeyspace keyspace,
    PartitionKeys keys,
    PartitionId id,
    Func<ulong> written
)
{
    private const int PageMax = 1_024;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Survey> _surveys = [];

    /// <summary>Returns the place of a message. Null if it has completed or is a dead letter.</summary>
    /// <param name="function">Name to which the message was sent.</param>
    /// <param name="record">The <see cref="EventOnce"/> record, as a <see cref="StoredValue"/>.</param>
    public CommitOrder? Find(string function, ReadOnlySpan<byte> record)
    {
        var value = StoredValue.Bytes(record);
        if (value.Length != SHA256.HashSizeInBytes + EventOnce.IdentityBytes)
        {
            return null;
        }

        var sent = new CommitOrder(
            BinaryPrimitives.ReadUInt64LittleEndian(value[SHA256.HashSizeInBytes..]),
            BinaryPrimitives.ReadInt32LittleEndian(value[^sizeof(int)..])
        );
        using var locked = _lock.EnterScope();
        if (
            !_surveys.TryGetValue(function, out var survey)
            || survey.Revision < StoredValue.Revision(record)
            || survey.Rescanned > survey.Places.Count
        )
        {
            survey = new Survey(written());
            Scan(survey, function, EventState.Delayed, EventState.Ready, EventState.Due);
            _surveys[function] = survey;
        }

        while (survey.Places.TryGetValue(sent, out var place))
        {
            if (Read(function, place.State, place.Position) is { } message)
            {
                // After an import, the id can also belong to a message of this store. A large payload is
                // not read here, so its message keeps the record.
                return
                    message.Stored is not null
                    || value.StartsWith(SHA256.HashData(ScriptMarks.IdentityOf(message.Payload)))
                    ? CommitOrder.Of(place.Position)
                    : null;
            }

            // The message has ended, has become a retry, or was stored again when it became due.
            survey.Places.Remove(sent);
            survey.Rescanned +=
                1
                + (
                    place.State == EventState.Delayed
                        ? Scan(survey, function, EventState.Ready, EventState.Due)
                        : Scan(survey, function, EventState.Due)
                );
        }

        return null;
    }

    private EventRecord? Read(string function, EventState state, EventPosition position)
    {
        var name = Encoding.UTF8.GetBytes(function);
        var key = new byte[PartitionKeys.EventBytes(name)];
        keys.Event(key, state, name, position);
        using var stored = keyspace.Pin(key);
        return stored.IsFound ? EventRecord.Decode(stored.Bytes) : null;
    }

    /// <summary>Adds the messages in some states to a survey. Returns the number of events read.</summary>
    private int Scan(Survey survey, string function, params ReadOnlySpan<EventState> states)
    {
        using var snapshot = keyspace.OpenSnapshot();
        var reader = new EventReader(snapshot, keys);
        var count = 0;
        foreach (var state in states)
        {
            var after = default(EventPosition);
            while (reader.Read(new(function, state), after, PageMax) is [.., var last] page)
            {
                page.ForEach(stored => Add(survey, state, stored));
                after = last.Position;
                count += page.Count;
            }
        }

        return count;
    }

    private void Add(Survey survey, EventState state, StoredEvent stored)
    {
        if (
            EventRecord.Decode(stored.Record.Span) is { Kind: EventKind.Message } record
            && JobTag.Of(record) is null
        )
        {
            var sent =
                record.Source is { } first && first.Source == id
                    ? new CommitOrder(first.Revision, first.Ordinal)
                    : CommitOrder.Of(stored.Position);
            survey.Places[sent] = (state, stored.Position);
        }
    }

    private sealed class Survey(ulong revision)
    {
        /// <summary>A message up to this revision has ended if it has no place.</summary>
        public ulong Revision => revision;

        /// <summary>The last known places, by the commits that first stored the messages.</summary>
        public Dictionary<CommitOrder, (EventState State, EventPosition Position)> Places { get; } =
        [];

        /// <summary>Cost of the searches for outdated places, in events.</summary>
        public long Rescanned { get; set; }
    }
}
