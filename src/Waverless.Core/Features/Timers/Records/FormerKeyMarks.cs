using Waverless.Kv.Messages;

namespace Waverless.Timers;

/// <summary>Records in a timer that its partition key is from an earlier layout.</summary>
internal interface IFormerKeyMarks
{
    /// <summary>Returns the new value of the timer. Null if it is unchanged.</summary>
    byte[]? Mark(TimerRecord timer, string key);
}

internal sealed class FormerKeyMarks : IFormerKeyMarks
{
    public byte[] Mark(TimerRecord timer, string key) =>
        (
            timer with
            {
                Context = FormerKeys.Mark(timer.Context, key) with { PrefersTags = true },
            }
        ).Encode();
}
