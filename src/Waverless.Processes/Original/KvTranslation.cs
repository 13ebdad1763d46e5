using System.Collections.Concurrent;
using Google.Protobuf;
using Waverless.Processes.Connections;
using Waverless.Processes.Original.Wire;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Original;

/// <summary>
/// Translates key-value requests and replies between the client library of the original Waverless and
/// the process protocol. Requests must come from one thread at a time. Replies can come from any
/// thread.
/// </summary>
internal sealed class KvTranslation
{
    private readonly ConcurrentDictionary<ulong, PendingKvRequest> _pending = new();
    private ulong _lastId;

    /// <summary>
    /// Translates a request from the client library of the original Waverless to a sequence of
    /// protocol requests. A delete becomes a read followed by a delete, because the library expects
    /// the deleted values in the reply.
    /// </summary>
    /// <exception cref="ProtocolException">The request is empty or too large.</exception>
    public IEnumerable<Frame> ToRequests(PendingKvRequest asked)
    {
        var request = asked.Request;
        return request.OpCase switch
        {
            KvRequest.OpOneofCase.Get => [Read(asked, request.Get.Range)],
            KvRequest.OpOneofCase.Set => [Write(asked, SetOf(request.Set.Kv ?? new KvPair()))],
            KvRequest.OpOneofCase.Delete =>
            [
                Read(asked, request.Delete.Range),
                Write(
                    asked,
                    new Operation { Delete = new() { Key = KeyOf(request.Delete.Range) } }
                ),
            ],
            _ => throw new ProtocolException(
                "The process sent an empty KvRequest; expected an operation."
            ),
        };
    }

    /// <summary>
    /// Returns the pending client request for the id of a protocol request. Null if there is none.
    /// </summary>
    public PendingKvRequest? Find(ulong id) => _pending.GetValueOrDefault(id);

    public void Remove(ulong id) => _pending.TryRemove(id, out _);

    /// <summary>
    /// Translates a protocol reply to a reply for the original Waverless library. Returns null if
    /// another protocol reply is still needed.
    /// </summary>
    public static KvResponse? ToResponse(PendingKvRequest asked, Frame response)
    {
        if (response.BodyCase == Frame.BodyOneofCase.Got)
        {
            var values = response.Got.Found ? ValueList.Split(response.Got.Value) : [];
            if (asked.Request.OpCase == KvRequest.OpOneofCase.Get)
            {
                return new KvResponse { Get = Choose(values, asked.Request.Get.Idxs) };
            }

            asked.Old = values;
            return null;
        }

        var key = asked.Request.Set?.Kv?.Key ?? KeyOf(asked.Request.Delete?.Range);
        var pair = new KvPair { Key = key, Values = { asked.Old } };
        return new KvResponse { PutOrDel = new KvPutOrDelResponse { Kv = pair } };
    }

    private Frame Read(PendingKvRequest asked, KeyRange? range) =>
        new()
        {
            Id = Register(asked),
            Get = new() { Call = asked.Call, Key = KeyOf(range) },
        };

    private Frame Write(PendingKvRequest asked, Operation operation) =>
        new()
        {
            Id = Register(asked),
            Commit = new() { Call = asked.Call, Operations = { operation } },
        };

    private ulong Register(PendingKvRequest asked)
    {
        _pending[++_lastId] = asked;
        asked.LastId = _lastId;
        return _lastId;
    }

    private static Operation SetOf(KvPair pair)
    {
        if (pair.Values.Count > ValueList.ValuesMax)
        {
            throw new ProtocolException(
                $"The process sent {pair.Values.Count} values for one key; expected at most "
                    + $"{ValueList.ValuesMax}."
            );
        }

        return new()
        {
            Set = new() { Key = pair.Key, Value = ValueList.Join(pair.Values) },
        };
    }

    private static ByteString KeyOf(KeyRange? range) => range?.Start ?? ByteString.Empty;

    /// <summary>
    /// Returns the values at the requested indexes. Duplicate indexes are ignored, so that the reply is
    /// not longer than the stored value. Indexes that are out of range are skipped, because the client
    /// library detects missing values itself.
    /// </summary>
    private static KvGetResponse Choose(IReadOnlyList<ByteString> values, IEnumerable<uint> indexes)
    {
        var chosen = new KvGetResponse();
        foreach (var index in indexes.Where(index => index < values.Count).Distinct())
        {
            chosen.Idxs.Add(index);
            chosen.Values.Add(values[(int)index]);
        }

        return chosen;
    }
}

/// <summary>
/// A key-value request from the original Waverless library that is waiting for a response.
/// </summary>
/// <param name="Task">Id that the library uses to match the response.</param>
/// <param name="Call">Id of the call that the request belongs to.</param>
/// <param name="Request">The request.</param>
internal sealed record PendingKvRequest(int Task, ulong Call, KvRequest Request)
{
    /// <summary>
    /// Id of the last translated request. A request from the original library can be translated
    /// into several requests of the current protocol. The response to the last of them completes
    /// the original request.
    /// </summary>
    public ulong LastId { get; set; }

    /// <summary>For a delete request, the values of the key before it was deleted.</summary>
    public IReadOnlyList<ByteString> Old { get; set; } = [];
}
