namespace Waverless.Invocations;

/// <summary>
/// A caller that is not monitored for disconnection until <see cref="StartMonitoring"/> is called.
/// Short calls skip the monitoring, because it costs more than running a short function.
/// </summary>
internal interface IQuickCaller
{
    /// <summary>
    /// Starts to observe the caller. The token of the call is cancelled when the caller
    /// disconnects.
    /// </summary>
    void StartMonitoring();
}
