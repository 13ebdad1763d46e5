using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Waverless.Diagnostics;

/// <summary>
/// Ends the process at a named point, for crash tests. Set WAVERLESS_FAILPOINT to <c>Name</c>, or
/// to <c>Name:N</c> to end the process when the point is reached for the N-th time. The process
/// ends as with kill -9. The variable is read only once. If it is not set, the JIT compiler removes
/// the checks from hot paths.
/// </summary>
internal static class Failpoints
{
    /// <summary>Name of the environment variable that selects a failpoint.</summary>
    public const string Variable = "WAVERLESS_FAILPOINT";

    private static readonly Failpoint? Armed = Parse(
        Environment.GetEnvironmentVariable(Variable),
        out RemainingHits
    );

    private static int RemainingHits;

    /// <summary>Ends the process if this failpoint is selected.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Hit(Failpoint point)
    {
        if (Armed is not null)
        {
            HitCore(point);
        }
    }

    /// <summary>Parses <c>Name</c> or <c>Name:N</c>. Null if the text is invalid.</summary>
    public static Failpoint? Parse(string? text, out int count)
    {
        count = 1;
        var colon = text?.IndexOf(':', StringComparison.Ordinal) ?? -1;
        var name = colon < 0 ? text : text![..colon];
        if (
            colon >= 0
            && (
                !int.TryParse(
                    text.AsSpan(colon + 1),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out count
                )
                || count < 1
            )
        )
        {
            return null;
        }

        return Enum.GetNames<Failpoint>().Contains(name, StringComparer.Ordinal)
            ? Enum.Parse<Failpoint>(name!)
            : null;
    }

    private static void HitCore(Failpoint point)
    {
        if (point != Armed || Interlocked.Decrement(ref RemainingHits) != 0)
        {
            return;
        }

        using var self = Process.GetCurrentProcess();
        self.Kill();

        // The process may continue for a moment after the signal. Block, so that no more work is
        // done.
        self.WaitForExit();
    }
}
