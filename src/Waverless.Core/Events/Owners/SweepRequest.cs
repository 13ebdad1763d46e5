using System.Text;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Asks for the removal of the waiting events of a timer, job or workflow that has ended.</summary>
/// <remarks>The request is an expiring system record, which earlier releases ignore.</remarks>
/// <param name="Owner">The <see cref="IEventOwner.NameOf"/> of the events.</param>
/// <param name="App">App of the events.</param>
/// <param name="Function">Function of the events. Empty for the node's lanes with timer events.</param>
/// <param name="Partition">Partition of the events. -1 for all partitions of the app.</param>
/// <param name="Revision">Lowest possible revision of the owner's only event. 0 for several events.</param>
/// <param name="DueMs">Due time of that event if it is delayed. Otherwise 0.</param>
internal sealed record SweepRequest(
    string Owner,
    string App,
    string Function,
    int Partition = -1,
    ulong Revision = 0,
    long DueMs = 0
)
{
    private static ReadOnlySpan<byte> Prefix => "ended/"u8;

    public static byte[] KeyOf(string owner) => [.. Prefix, .. Encoding.UTF8.GetBytes(owner)];

    /// <summary>Returns the request that an operation stores, or null.</summary>
    public static SweepRequest? Of(in CommitOperation operation) =>
        operation is { Tag: CommitTag.PutFor, Area: KeyArea.System }
        && operation.Key.StartsWith(Prefix)
        && Encoding.UTF8.GetString(operation.Value).Split('\n')
            is [var app, var function, var partition, var revision, var due, ..]
            ? new(
                Encoding.UTF8.GetString(operation.Key[Prefix.Length..]),
                app,
                function,
                Convert.ToInt32(partition, 16),
                Convert.ToUInt64(revision, 16),
                Convert.ToInt64(due, 16)
            )
            : null;

    /// <summary>Adds the request to the commit that ends the owner, which can be in any partition.</summary>
    public void AddTo(Commit commit, long lifetimeMs = TimeSpan.MillisecondsPerMinute) =>
        commit.PutFor(
            KeyOf(Owner),
            Encoding.UTF8.GetBytes($"{App}\n{Function}\n{Partition:x}\n{Revision:x}\n{DueMs:x}"),
            lifetimeMs,
            KeyArea.System
        );
}
