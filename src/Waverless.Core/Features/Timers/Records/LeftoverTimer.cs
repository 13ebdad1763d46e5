using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Timers;

/// <summary>Recognizes a timer that the code which has set it can no longer change or delete.</summary>
internal static class LeftoverTimer
{
    private const int SuffixDigits = 16;

    /// <summary>Returns the suffix for a timer whose name is taken in its new partition.</summary>
    public static byte[] SuffixOf(byte[] origin) =>
        Encoding.ASCII.GetBytes(
            "~" + Convert.ToHexStringLower(SHA256.HashData(origin))[..SuffixDigits]
        );

    /// <summary>Returns the problem of a stored timer and its repair. Null if there is none.</summary>
    public static string? Describe(DeployedApp app, int partition, KvEntry entry)
    {
        if (
            TimerKeys.IsDeclared(entry.Key.Span)
            || TimerRecord.Decode(entry.Value.Span) is not { Due: null } timer
        )
        {
            return null;
        }

        var (name, key) = (TimerKeys.NameOf(entry.Key.Span), TimerKeys.ScopeOf(entry.Key.Span));
        var problem =
            app.Partitions.HasChanged && HasSuffix(name) ? "was renamed, because its name was taken"
            : !app.Partitions.IsKeyed ? null
            : key is not null && PartitionKeySource.Respell(key, app.Manifest.KeyType) != key
                ? "is stored under another spelling of its key"
            : timer.Context.Baggage[BaggageTag.FormerKey] == (key ?? FormerKeys.None)
                ? "is from before the app got its present partition key"
            : key is null
            && app.TryFind(timer.Function, out var function)
            && function.Manifest.PartitionBy is not null
            && WorkKeys.Of(function, timer.Payload.Span, null) is null
                ? "lacks the partition key that its function needs"
            : null;
        return problem is null
            ? null
            : $"The timer '{name}' of '{timer.Function}' {problem}. Delete the timer with ITimers."
                + (
                    key is null
                        ? $"DeleteAsync(\"{name}\", {partition})"
                        : $"ForKey(\"{PartitionKeyText.Display(key)}\").DeleteAsync(\"{name}\")"
                )
                + ", and set it again if it is needed";
    }

    private static bool HasSuffix(string name) =>
        name.Split('~') is [_, .., { Length: SuffixDigits } digits]
        && digits.All(char.IsAsciiHexDigitLower);
}
