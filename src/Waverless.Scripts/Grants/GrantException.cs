namespace Waverless.Scripts;

/// <summary>Thrown by a grant to give the script an error with a message that it may see.</summary>
/// <remarks>The script can catch the error and commit, so throw before the grant changes any data.</remarks>
/// <param name="message">Message for the script.</param>
/// <param name="innerException">The cause, which the script does not see. Null if there is none.</param>
public sealed class GrantException(string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    /// <summary>Code of the error in the script.</summary>
    /// <value>Default: <c>grant_failed</c>.</value>
    public string Code { get; init; } = "grant_failed";
}
