namespace Waverless.Apps;

/// <summary>Determines whether invocations reuse an instance.</summary>
public enum InstanceMode
{
    /// <summary>Each invocation runs in a new sandbox. This is the default.</summary>
    Fresh,

    /// <summary>An invocation may run in an instance that earlier invocations have used.</summary>
    Reuse,
}
