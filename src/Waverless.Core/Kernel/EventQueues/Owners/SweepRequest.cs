using System.Text;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Asks for the removal of the waiting events of a timer, job or workflow that has ended.</summary>
/// <remarks>
/// The request is a system record, which earlier releases ignore. Its expiry repeats the sweep. An expired
/// value cannot be read, so the key describes the events.
/// </remarks>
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
    /// <summary>The partition of a request without a function that must also reach other nodes.</summary>
    public const int AllNodes = -2;

    public const long LifetimeMs = TimeSpan.MillisecondsPerMinute;

    public byte[] Key =>
        Encoding.UTF8.GetBytes($"sweep/{App}/{Function}/{Partition:x}/{DueMs:x}/{Owner}");

    /// <summary>Returns the request in a system record, or null.</summary>
    public static SweepRequest? Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key.StartsWith("sweep/"u8)
        && Encoding.UTF8.GetString(key).Split('/', 6)
            is [_, var app, var function, var partition, var due, var owner]
            ? new(
                owner,
                app,
                function,
                Convert.ToInt32(partition, 16),
                value.IsEmpty ? 0 : Convert.ToUInt64(Encoding.UTF8.GetString(value), 16),
                Convert.ToInt64(due, 16)
            )
            : null;

    /// <summary>Adds the request to the commit that ends the owner, which can be in any partition.</summary>
    public void AddTo(Commit commit)
    {
        // The deletion also removes the deadline of an earlier request.
        commit.Delete(Key, KeyArea.System);
        commit.PutFor(Key, Encoding.UTF8.GetBytes($"{Revision:x}"), LifetimeMs, KeyArea.System);
    }
}
