using System.Globalization;
using Waverless.Cluster.Views;
using Waverless.Kv;

namespace Waverless.Hosting.Views;

/// <summary>Arguments of the views that return past data of a key.</summary>
/// <param name="Partition">Partition of the key.</param>
/// <param name="Key">The key.</param>
/// <param name="UpTo">Highest revision number to include.</param>
/// <param name="UntilMs">Time of the latest change to include, in Unix milliseconds.</param>
internal readonly record struct KeyArguments(
    PartitionId Partition,
    KvKey Key,
    ulong UpTo,
    long UntilMs
)
{
    public const string App = "app";
    public const string Number = "partition";
    public const string Name = "keyBase64";
    public const string Revision = "revision";
    public const string Time = "timeMs";

    public static ViewQuery Write(PartitionId partition, KvKey key) =>
        ViewQuery
            .Empty.With(App, partition.App)
            .With(Number, partition.Number.ToString(CultureInfo.InvariantCulture))
            .With(Name, Convert.ToBase64String(key.Span));

    /// <summary>
    /// Reads the arguments of a query. Returns the error response, or null on success.
    /// </summary>
    public static ViewResponse? Read(ViewQuery query, out KeyArguments arguments)
    {
        arguments = default;
        var key = new byte[query[Name]?.Length ?? 0];
        if (
            query[App] is not { } app
            || !Convert.TryFromBase64String(query[Name] ?? "", key, out var length)
            || length == 0
            || !query.TryGetNumber(Number, 0, PartitionId.CountMax - 1, 0, out var number)
        )
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                "Expected 'app' and 'keyBase64', and 'partition' if the app has several partitions."
            );
        }

        var isRead = query.TryGetNumber(Revision, 0, long.MaxValue, long.MaxValue, out var upTo);
        isRead &= query.TryGetNumber(Time, 0, long.MaxValue, long.MaxValue, out var untilMs);
        arguments = new KeyArguments(
            new PartitionId(app, (int)number),
            new KvKey(key.AsMemory(0, length)),
            (ulong)upTo,
            untilMs
        );
        return isRead
            ? null
            : ViewResponse.Error(
                ViewResponse.BadRequest,
                "Expected 'revision' and 'timeMs' to be numbers of at least 0."
            );
    }
}
