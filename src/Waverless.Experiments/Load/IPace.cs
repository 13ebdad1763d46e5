namespace Waverless.Experiments.Load;

/// <summary>Blocks the sending thread until a call is due.</summary>
internal interface IPace
{
    /// <summary>Blocks until the clock reaches the given timestamp.</summary>
    void WaitUntil(long timestamp);
}
