using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Waverless.Compatibility;

/// <summary>Logs one warning for each behavior whose trap a host meets. Thread-safe.</summary>
/// <param name="logger">Receives the warnings.</param>
internal sealed partial class TrapWarnings(ILogger logger)
{
    private readonly ConcurrentDictionary<string, bool> _silenced = new();

    /// <summary>Logs nothing.</summary>
    public static TrapWarnings None { get; } = new(NullLogger.Instance);

    /// <summary>Returns whether a report would be logged, so that callers can skip their checks.</summary>
    public bool IsWatched(string behavior) => this != None && !_silenced.ContainsKey(behavior);

    /// <summary>Suppresses the warning for a behavior that the host has set explicitly.</summary>
    public void Silence(string behavior) => _silenced.TryAdd(behavior, true);

    /// <summary>Logs a warning, unless the behavior has had one.</summary>
    /// <param name="behavior">Name of the property of <see cref="Behaviors"/> that removes the trap.</param>
    /// <param name="trap">Sentences that say what has happened, and to which function or type.</param>
    /// <param name="advice">Sentence that says how to avoid the trap.</param>
    public void Report(
        string behavior,
        string trap,
        string advice = "For the safer behavior, set 'Waverless:Defaults' to '1.3'"
    )
    {
        if (_silenced.TryAdd(behavior, true))
        {
            TrapMet(logger, trap, advice, behavior);
        }
    }

    /// <summary>Logs the setting that a host without a level should add.</summary>
    public void SuggestLevel() => LevelMissing(logger);

    [LoggerMessage(
        1302,
        LogLevel.Information,
        "This host has no level of defaults. Add the line \"Waverless:Defaults\": \"1.3\" to "
            + "appsettings.json. To keep the behavior of release 1.0.0 or 1.1.0, use \"1.0\" or \"1.1\". "
            + "Before you change an existing host, see docs/guides/upgrade.md."
    )]
    private static partial void LevelMissing(ILogger logger);

    [LoggerMessage(
        1300,
        LogLevel.Warning,
        "{Trap} {Advice}. See '{Behavior}' in "
            + "docs/reference/upgrade.md. This warning appears only once."
    )]
    private static partial void TrapMet(
        ILogger logger,
        string trap,
        string advice,
        string behavior
    );
}
