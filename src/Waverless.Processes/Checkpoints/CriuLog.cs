namespace Waverless.Processes.Checkpoints;

/// <summary>Reads CRIU's log files.</summary>
internal static class CriuLog
{
    /// <summary>Maximum length of a reason. Longer ones are truncated.</summary>
    private const int CharsMax = 300;

    /// <summary>
    /// Error that CRIU logs if it cannot raise the limit for open files. CRIU continues after this
    /// error.
    /// </summary>
    private const string IgnoredError = "RLIMIT_NOFILE for self";

    /// <summary>
    /// Returns the first error in a log, which usually causes the others. Null if there is none.
    /// </summary>
    public static string? ReadFirstError(string folder, string name)
    {
        try
        {
            var first = File.ReadLines(Path.Combine(folder, name))
                .FirstOrDefault(line =>
                    line.Contains("Error (", StringComparison.Ordinal)
                    && !line.Contains(IgnoredError, StringComparison.Ordinal)
                );
            return first?[first.IndexOf("Error (", StringComparison.Ordinal)..] is { } reason
                ? reason[..Math.Min(reason.Length, CharsMax)]
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
