using System.Text;
using Waverless.Apps;

namespace Waverless.Events;

/// <summary>The processes that have ended while they ran an event.</summary>
/// <param name="Deaths">Number of the processes.</param>
/// <param name="DeathsAlone">Number of those that ran no other event.</param>
/// <param name="DiedInTurn">Whether the last process ended during the event's turn in the isolation.</param>
internal readonly record struct Suspicion(int Deaths, int DeathsAlone, bool DiedInTurn)
{
    /// <summary>Number of deaths from which an event runs alone. One death is ordinary.</summary>
    public const int SuspectDeaths = 2;

    /// <summary>Number of deaths in runs alone after which an event becomes a dead letter.</summary>
    public const int DeathsAloneMax = 2;

    /// <summary>Time for which the first run alone holds back the other events.</summary>
    public static readonly TimeSpan FirstTurn = TimeSpan.FromSeconds(10);

    /// <summary>Limit of later turns, unless the function's timeout is longer.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(1_000);

    public bool IsSuspect => Deaths >= SuspectDeaths;

    public bool IsCulprit => DeathsAlone >= DeathsAloneMax;

    /// <summary>Orders suspects. The most likely culprit has the lowest rank, and runs first.</summary>
    public (int, bool, int) Rank => (-DeathsAlone, !DiedInTurn, Deaths);

    /// <summary>The suspicion without the deaths that another event or earlier work explains.</summary>
    public static Suspicion Least => new(SuspectDeaths, 0, DiedInTurn: false);

    /// <summary>Returns the duration of a turn, which grows so that a slow crash is found too.</summary>
    public TimeSpan TurnFor(TimeSpan timeout)
    {
        // Another event ends the process twice before it is a suspect.
        var rounds = (Deaths - SuspectDeaths + 1) / SuspectDeaths;
        var wanted = FirstTurn * Math.Pow(10, Math.Clamp(rounds, 0, 5));
        var longest = timeout > LongestTurn ? timeout : LongestTurn;
        return wanted < longest ? wanted : longest;
    }

    /// <summary>Returns the error of a culprit.</summary>
    public string Describe(FunctionAddress function, EventRecord record)
    {
        var text =
            $"Crashed: A process has ended {Deaths} times while it ran this event of '{function}', "
            + $"{DeathsAlone} of them while no other event was running. Look for a stack overflow, "
            + "Environment.Exit or a lack of memory in the output of the host.";
        if (!record.Has(EventTraits.Addressed))
        {
            return text;
        }

        var id = EventHeaders.WithoutScope(Encoding.UTF8.GetString(record.OrderingKey.Span));
        return $"{text} The workflow '{id}' waits until you retry it, or replay the event.";
    }

    /// <summary>Returns the suspicion after another death.</summary>
    public Suspicion AfterDeath(bool isInTurn = false, bool isAlone = false) =>
        new(Deaths + 1, DeathsAlone + (isAlone ? 1 : 0), isInTurn);
}
