using Waverless.Timers;

namespace Waverless.Compatibility;

/// <summary>Moves timers without marking their former partition keys.</summary>
internal sealed class UnmarkedTimers : IFormerKeyMarks
{
    public static IFormerKeyMarks Select(Behaviors behaviors) =>
        behaviors.StrictEntities ? new FormerKeyMarks() : new UnmarkedTimers();

    public byte[]? Mark(TimerRecord timer, string key) => null;
}
