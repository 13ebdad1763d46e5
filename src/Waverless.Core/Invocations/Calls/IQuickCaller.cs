namespace Waverless.Invocations;

/// <summary>
/// A caller whose cancellation is monitored only once a call takes longer than usual, because
/// monitoring costs more than running a short function.
/// </summary>
internal interface IQuickCaller
{
    /// <summary>
    /// Starts to observe the caller. The token of the call is cancelled when the caller
    /// disconnects.
    /// </summary>
    void Follow();
}
