namespace Waverless.Invocations;

/// <summary>Kinds of triggers that can start an invocation.</summary>
public enum TriggerKind
{
    /// <summary>A call by host code, through <see cref="IFunctionInvoker"/>.</summary>
    Host,

    /// <summary>An HTTP request.</summary>
    Http,

    /// <summary>A call by another function.</summary>
    Rpc,

    /// <summary>A key was written.</summary>
    KeySet,

    /// <summary>A key was deleted.</summary>
    KeyDelete,

    /// <summary>A message.</summary>
    Message,

    /// <summary>A timer.</summary>
    Timer,

    /// <summary>A key expired and was deleted.</summary>
    KeyExpired,
}
