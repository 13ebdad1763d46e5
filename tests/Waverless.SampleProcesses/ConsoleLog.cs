using System.Globalization;
using System.Text.RegularExpressions;

namespace Waverless.SampleProcesses;

/// <summary>
/// Finds the warnings and errors of the console logger in the standard output of a process, and passes
/// them to the log check of the test that started the process. Not thread-safe.
/// </summary>
internal sealed partial class ConsoleLog
{
    private const int Warning = 3;
    private const int Error = 4;

    private readonly Action<string, int, int, string, Exception?>? _observer = (
        AppContext.GetData("Waverless.LogObserver")
        as Func<Action<string, int, int, string, Exception?>>
    )?.Invoke();

    private Match _header = Match.Empty;

    /// <summary>Reads a line. An entry has a header line, and its message begins in the next line.</summary>
    /// <param name="line">Null at the end of the output.</param>
    public void Add(string? line)
    {
        if (_header.Success)
        {
            _observer?.Invoke(
                _header.Groups["category"].Value,
                _header.Groups["level"].Value == "warn" ? Warning : Error,
                int.Parse(_header.Groups["id"].Value, CultureInfo.InvariantCulture),
                line?.Trim() ?? "",
                null
            );
        }

        _header = Header().Match(line ?? "");
    }

    [GeneratedRegex(@"^(?<level>warn|fail|crit): (?<category>\S+)\[(?<id>\d+)\]")]
    private static partial Regex Header();
}
