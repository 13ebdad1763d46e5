namespace Waverless.Runtime.Managed;

/// <summary>Thrown when the signature of a delegate is not supported.</summary>
/// <param name="message">Description of the error and the expected signature.</param>
internal sealed class SignatureException(string message) : Exception(message);
