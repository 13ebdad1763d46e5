using Waverless.Scripts.Engine;

namespace Waverless.Scripts;

/// <summary>Writes to the host's log and to the invocation's history.</summary>
public sealed class ScriptLog
{
    internal ScriptLog() { }

    /// <summary>Logs a message for debugging.</summary>
    public void Debug(string? message) => Host.Log(1, message ?? "");

    /// <summary>Logs information.</summary>
    public void Information(string? message) => Host.Log(2, message ?? "");

    /// <summary>Logs a warning.</summary>
    public void Warning(string? message) => Host.Log(3, message ?? "");

    /// <summary>Logs an error. The invocation continues.</summary>
    public void Error(string? message) => Host.Log(4, message ?? "");
}
