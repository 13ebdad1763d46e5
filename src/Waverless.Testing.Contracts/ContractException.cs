namespace Waverless.Testing.Contracts;

/// <summary>Thrown if an implementation fails a case. The message names the broken promise.</summary>
public sealed class ContractException : Exception
{
    internal ContractException(IReadOnlyList<string> failedCases, string message, Exception? inner)
        : base(message, inner) => FailedCases = failedCases;

    /// <summary>Names of the cases that failed.</summary>
    public IReadOnlyList<string> FailedCases { get; }
}
