using System.Text;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Creates and parses the keys of timers in the system area.</summary>
/// <remarks>
/// <para>
/// Each timer has two records. The <c>timer/</c> record holds the timer and its next occurrence. The
/// empty <c>alarm/</c> record expires at that occurrence and wakes the node.
/// </para>
/// <para>
/// Both keys end with <c>d/</c> (declared in a manifest) or <c>c/</c> (set by code), followed by the
/// timer's name. A timer with a partition key has <c>k/KEY/</c> in their place. A declared timer that
/// is due for a tenant has a further record with <c>e/TENANT/</c>.
/// </para>
/// </remarks>
internal static class TimerKeys
{
    /// <summary>
    /// Key that exists if the partition has timers that are suspended until their function is
    /// deployed or a pause ends.
    /// </summary>
    public static readonly byte[] Suspended = "timers-resting"u8.ToArray();

    /// <summary>Key that exists once a one-time timer has sent its event to another partition.</summary>
    public static readonly byte[] Sent = "timers-sent"u8.ToArray();

    private static readonly byte[] Timer = "timer"u8.ToArray();
    private static readonly byte[] Alarm = "alarm"u8.ToArray();

    /// <summary>Prefix of the keys of all timers.</summary>
    public static ReadOnlySpan<byte> All => "timer/"u8;

    /// <summary>Returns the key of a timer that code sets.</summary>
    /// <param name="name">Name of the timer.</param>
    /// <param name="scope">Partition key of the timer in a keyed layout. Otherwise null.</param>
    public static byte[] TimerOf(string name, string? scope) =>
        scope is null
            ? TimerOf(name, isDeclared: false)
            : Encoding.UTF8.GetBytes($"timer/k/{scope}/{name}");

    /// <summary>Returns the partition key in the key of a timer. Null if there is none.</summary>
    public static string? ScopeOf(ReadOnlySpan<byte> timer) =>
        HasScope(timer) ? Encoding.UTF8.GetString(timer).Split('/', 4)[2] : null;

    /// <summary>Returns the key of a timer.</summary>
    public static byte[] TimerOf(string name, bool isDeclared) =>
        [.. isDeclared ? "timer/d/"u8 : "timer/c/"u8, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>
    /// Returns the key of a timer's alarm, which is a record that expires when the timer is due.
    /// </summary>
    public static byte[] AlarmOf(ReadOnlySpan<byte> timer) => [.. Alarm, .. timer[Timer.Length..]];

    /// <summary>Returns the key that identifies a timer's last workflow, job or overlapping event.</summary>
    public static byte[] StartedBy(ReadOnlySpan<byte> timer) =>
        [.. "workflow-started/"u8, .. timer];

    /// <summary>
    /// Returns a key that is never stored. The owner of a partition reports it to other nodes while the timer
    /// has an event there.
    /// </summary>
    public static KvKey ProbeOf(string function, KvKey timer) =>
        new((byte[])[.. Encoding.UTF8.GetBytes($"busy/{function}/"), .. timer.Span]);

    /// <summary>Returns the arguments of <see cref="ProbeOf"/>. Null for another key.</summary>
    public static (string Function, KvKey Timer)? ParseProbe(ReadOnlySpan<byte> key) =>
        key.StartsWith("busy/"u8)
        && Encoding.UTF8.GetString(key).Split('/', 3) is [_, var function, var timer]
            ? (function, new KvKey(Encoding.UTF8.GetBytes(timer)))
            : null;

    /// <summary>Returns the key of the timer to which an alarm belongs.</summary>
    public static byte[] TimerOfAlarm(ReadOnlySpan<byte> alarm) =>
        [.. Timer, .. alarm[Alarm.Length..]];

    /// <summary>Returns whether an expiring key is the alarm of a timer.</summary>
    public static bool IsAlarm(in ExpiringKey key) =>
        key.Area == KeyArea.System && key.Key.Span.StartsWith("alarm/"u8);

    /// <summary>Returns whether a key in the system area is the key of a timer.</summary>
    public static bool IsTimer(ReadOnlySpan<byte> key) => key.StartsWith(All);

    /// <summary>Returns whether the timer with this key was declared by a manifest.</summary>
    public static bool IsDeclared(ReadOnlySpan<byte> timer) => timer.StartsWith("timer/d/"u8);

    /// <summary>Returns the key of the record with the <see cref="DueOccurrences"/> of a tenant.</summary>
    public static byte[] TimerOfTenant(string function, string tenant) =>
        Encoding.UTF8.GetBytes($"timer/e/{tenant}/{function}");

    public static bool IsOfTenant(ReadOnlySpan<byte> timer) => timer.StartsWith("timer/e/"u8);

    /// <summary>Returns the name of the timer with this key.</summary>
    public static string NameOf(ReadOnlySpan<byte> timer) =>
        Encoding.UTF8.GetString(timer).Split('/', HasScope(timer) ? 4 : 3)[^1];

    /// <summary>Throws if a name is not valid for a timer.</summary>
    /// <exception cref="ArgumentException">The name is empty or too long.</exception>
    public static void CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var bytes = Encoding.UTF8.GetByteCount(name);
        if (bytes is 0 or > TimerLimits.NameBytesMax)
        {
            throw new ArgumentException(
                $"The name of the timer is {bytes} bytes long in UTF-8; expected 1 to "
                    + $"{TimerLimits.NameBytesMax}.",
                nameof(name)
            );
        }
    }

    private static bool HasScope(ReadOnlySpan<byte> timer) =>
        timer.StartsWith("timer/k/"u8) || IsOfTenant(timer);
}
