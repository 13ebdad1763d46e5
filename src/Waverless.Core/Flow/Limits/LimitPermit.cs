namespace Waverless.Flow;

/// <summary>The right to start one run, with the slots that the run holds.</summary>
internal sealed class LimitPermit
{
    /// <summary>Reports that the run has succeeded.</summary>
    public void Succeeded() { }

    /// <summary>Reports a failure. Returns false if it must not count as an attempt.</summary>
    public bool Failed() => true;

    /// <summary>Reports that the run has asked for a later retry.</summary>
    public void RetryLater(TimeSpan delay) { }

    /// <summary>Frees the slots. Call this once, after any report, and outside of locks.</summary>
    public void Release() { }
}
