using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Moves;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Messaging;

namespace Waverless.Cluster.Routing;

/// <summary>
/// Sends requests to the owner of a partition. If the owner has changed, cannot be reached or is
/// not ready, the request is repeated, provided that this is safe.
/// </summary>
internal sealed class OwnerClient(PeerClient peers, PartitionOwners homes, TimeProvider time)
{
    public PartitionOwners Homes => homes;

    public PeerClient Peers => peers;

    public TimeProvider Time => time;

    /// <summary>
    /// Maximum time that a request waits for another node to take over the partitions of a failed
    /// node. Zero if other nodes cannot take over partitions.
    /// </summary>
    public TimeSpan TakeoverTimeout { get; init; }

    /// <summary>Sends a request to the owner of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="kind">The kind of message.</param>
    /// <param name="request">Creates the message for the current owner.</param>
    /// <param name="parser">The parser for the reply.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <param name="mayRepeat">
    /// Whether the request can safely take effect twice. If true, the request is also retried after
    /// a lost connection.
    /// </param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async ValueTask<OwnerResponse<T>> RequestAsync<T>(
        PartitionId partition,
        ushort kind,
        Func<Target, IMessage> request,
        MessageParser<T> parser,
        CancellationToken ct,
        bool mayRepeat = false
    )
        where T : class, IMessage<T>
    {
        var pause = OwnerRequestLimits.InitialRetryDelay;
        var since = time.GetTimestamp();
        var reach = new ReachBudget(time);
        var hasBegun = false;
        for (var attempt = 1; ; attempt++)
        {
            var map = homes.Map;
            var home = homes.HomeOf(partition, map);
            if (home == homes.Self)
            {
                return new(null, IsLocal: true, null, hasBegun, null);
            }

            var message = request(TargetOf(partition, map));
            var answer = await peers.RequestAsync(
                home,
                kind,
                message,
                parser,
                OwnerRequestLimits.Timeout,
                ct,
                connectTimeout: reach.ConnectTimeout
            );
            ct.ThrowIfCancellationRequested();
            if (answer.Reply is not null || answer.Failure is not null)
            {
                return new(answer.Reply, false, answer.Failure, hasBegun, null);
            }

            var wasSent = answer.Error is { MayHaveBegun: true };
            hasBegun |= wasSent;
            if (answer.Refusal?.Code == Refusal.Types.Code.Moving)
            {
                // The partition is moving to another node. A move takes only a moment, so the
                // rejected request does not count as a failed attempt.
                if (time.GetElapsedTime(since) > MoveLimits.GateTimeout)
                {
                    return Refused(partition, home, answer, hasBegun);
                }

                attempt--;
                await Task.Delay(OwnerRequestLimits.InitialRetryDelay, time, ct);
                reach = new ReachBudget(time);
                continue;
            }

            if (
                answer.Error is not null
                && (mayRepeat || !wasSent)
                && time.GetElapsedTime(since) < TakeoverTimeout
            )
            {
                attempt = 0;
                await Task.Delay(OwnerRequestLimits.TakeoverRetryDelay, time, ct);
                reach = new ReachBudget(time);
                continue;
            }

            if (
                !CanRetry(answer, attempt, mayRepeat)
                || (answer.Error is not null && !reach.CanRetry(wasSent, pause))
            )
            {
                return Refused(partition, home, answer, hasBegun);
            }

            if (!homes.TryUpdate(Placement.PlacementMap.FromWire(answer.Refusal?.Map)))
            {
                await Task.Delay(pause, time, ct);
                pause *= 2;
            }
        }
    }

    public static Target TargetOf(PartitionId partition, Placement.PlacementMap map) =>
        new()
        {
            App = partition.App,
            Number = (uint)partition.Number,
            Epoch = map.Epoch,
        };

    private static bool CanRetry<T>(in PeerResponse<T> answer, int attempt, bool mayRepeat)
        where T : class =>
        attempt < OwnerRequestLimits.TriesMax
        && (
            answer.Error is { MayHaveBegun: false }
            || (mayRepeat && answer.Error?.Code == TransportErrorCode.ConnectionLost)
            || answer.Refusal?.Code
                is Refusal.Types.Code.NotHome
                    or Refusal.Types.Code.NotReady
                    or Refusal.Types.Code.OtherVersion
        );

    private static OwnerResponse<T> Refused<T>(
        PartitionId partition,
        NodeId home,
        in PeerResponse<T> answer,
        bool hasBegun
    )
        where T : class
    {
        var why = answer.Error?.Message ?? answer.Refusal?.Message ?? "there is no response";
        return new(
            null,
            false,
            null,
            hasBegun,
            $"The request for {partition} to owner node {home} failed: {why}"
        );
    }
}
