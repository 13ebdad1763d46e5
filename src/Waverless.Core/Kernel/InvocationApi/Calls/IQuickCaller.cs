namespace Waverless.Invocations;

/// <summary>
/// A caller that is not monitored for disconnection until <see cref="StartMonitoring"/> is called.
/// Short calls skip the monitoring, because it costs more than running a short function.
/// </summary>
internal interface IQuickCaller
{
    /// <summary>
    /// Starts to monitor the caller. The call's token is cancelled when the caller disconnects.
    /// </summary>
    void StartMonitoring();
}
