using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Scripts.Operations;

/// <summary>Limits the size of the messages, jobs and timers that scripts leave in the store.</summary>
/// <remarks>
/// The store does not count these bytes. The guard adds each payload to the last measured size, which gives
/// an upper bound, and measures again only when that bound reaches the limit. In a cluster, each node
/// measures again when it has filled its share of the room. Thread-safe.
/// </remarks>
internal sealed class BacklogGuard(Node node, IOptions<ScriptOptions> options, TimeProvider time)
{
    /// <summary>A measurement is reused for a second per this many bytes that it has read.</summary>
    private const int BytesPerSecond = 32 << 20;

    // An app's first message waits for the first measurement, so a frozen node must not delay it for long.
    private static readonly TimeSpan FirstPeerTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Account> _accounts = new();

    /// <summary>Writes a batch with one payload, like <see cref="OperationContext.WriteAsync"/>.</summary>
    /// <exception cref="InvocationRefusedException">The payload is too large for the backlog.</exception>
    public async ValueTask<bool> WriteAsync(
        OperationContext context,
        FunctionAddress target,
        int bytes,
        KvBatch batch
    )
    {
        var account = _accounts.GetOrAdd(target.App, static _ => new());
        var bytesMax = options.Value.BacklogBytesMax;
        if (!account.TryReserve(bytes, bytesMax))
        {
            await RefreshAsync(account, target.App).WaitAsync(context.Ending);
            if (!account.TryReserve(bytes, bytesMax))
            {
                throw new InvocationRefusedException(
                    InvocationStatus.QuotaExceeded,
                    $"The app of '{target}' has too many waiting events and timers for a payload of {bytes} "
                        + "bytes (Waverless:Scripts:BacklogBytesMax). Send less data, or try again later."
                );
            }
        }

        var isBuffered = false;
        try
        {
            return isBuffered = await context.WriteAsync(batch);
        }
        finally
        {
            if (isBuffered && context.Host is InvocationHost { Run.Transaction: { } transaction })
            {
                transaction.Ended += () => account.Settle(bytes);
            }
            else
            {
                account.Settle(bytes);
            }
        }
    }

    private Task RefreshAsync(Account account, string app)
    {
        lock (account.Lock)
        {
            return
                account.Measuring is { } last
                && (!last.IsCompleted || time.GetTimestamp() < account.ReusedUntil)
                ? last
                : account.Measuring = MeasureAsync(account, app, account.AddedBytes);
        }
    }

    private async Task MeasureAsync(Account account, string app, long added)
    {
        await Task.Yield();
        var timeout = account.StoredBytes is null ? FirstPeerTimeout : PeerTimeout;
        var asking = node.Connection?.MeasureOtherBacklogsAsync(app, timeout);
        var own = await BacklogSize.MeasureAsync(
            node.Engine,
            node.Foundation.Tasks,
            app,
            node.Stopping
        );

        // A node that does not respond keeps its last size.
        var others = (asking is null ? [] : await asking).ToDictionary(
            one => one.Node,
            one => one.Size ?? account.Others.GetValueOrDefault(one.Node)
        );
        var sizes = others.Values.Append(own);
        var seconds = sizes.Max(size => size.ReadBytes) / BytesPerSecond;
        lock (account.Lock)
        {
            account.StoredBytes = sizes.Sum(size => size.PayloadBytes);
            account.AddedBytes -= added;
            account.Others = others;
            account.ReusedUntil = time.GetTimestamp() + (seconds * time.TimestampFrequency);
        }
    }

    private sealed class Account
    {
        // Payloads of transactions that have not ended.
        private long _openBytes;

        public Lock Lock { get; } = new();

        /// <summary>Null before the first measurement.</summary>
        public long? StoredBytes { get; set; }

        /// <summary>Payloads that may have been committed since the last measurement began.</summary>
        public long AddedBytes { get; set; }

        public Dictionary<NodeId, BacklogSize> Others { get; set; } = [];

        public Task? Measuring { get; set; }

        public long ReusedUntil { get; set; }

        public bool TryReserve(int bytes, long bytesMax)
        {
            lock (Lock)
            {
                var room = bytesMax - StoredBytes;
                var isCurrent = AddedBytes <= room / (Others.Count + 1);
                var fits = bytes == 0 || (isCurrent && AddedBytes + _openBytes + bytes <= room);
                _openBytes += fits ? bytes : 0;
                return fits;
            }
        }

        public void Settle(int bytes)
        {
            lock (Lock)
            {
                _openBytes -= bytes;
                AddedBytes += bytes;
            }
        }
    }
}
