namespace Waverless.Scripts;

/// <summary>Rejects a function's input. The call ends with the status <c>bad_payload</c>.</summary>
/// <param name="message">The reason, which the caller receives.</param>
public sealed class BadPayloadException(string message) : Exception(message);
