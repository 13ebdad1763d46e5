namespace Waverless.Experiments.Load;

/// <summary>The target of a load test. Thread-safe.</summary>
internal interface ILoadTarget
{
    /// <summary>Makes one call. Never throws.</summary>
    /// <returns>
    /// Null if the call succeeded. Otherwise a short reason, such as a status code.
    /// </returns>
    ValueTask<string?> CallAsync();
}
