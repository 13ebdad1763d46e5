namespace Waverless.Tools;

/// <summary>A service that marks a host as serving its tools. Without it, the host reports them.</summary>
public sealed class ToolServer;
