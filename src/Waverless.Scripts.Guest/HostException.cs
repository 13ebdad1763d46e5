namespace Waverless.Scripts;

/// <summary>Thrown if the host refuses an operation, or if a grant or called function fails.</summary>
public sealed class HostException : Exception
{
    internal HostException(string code, string message)
        : base(message) => Code = code;

    /// <summary>The reason, such as <c>permission_denied</c>, or a code that a grant has chosen.</summary>
    public string Code { get; }
}
