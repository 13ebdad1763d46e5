namespace Waverless.Functions;

/// <summary>
/// Marks personal data or a secret in the input or output of a function. The value is hidden in the
/// invocation history, in the function's log lines, in error messages and in the management API.
/// </summary>
/// <remarks>
/// The mark also applies to derived types and to implementations of an interface. On the parameter that
/// receives the payload, the mark hides the whole payload.
/// </remarks>
[AttributeUsage(
    AttributeTargets.Property | AttributeTargets.Parameter | AttributeTargets.Field,
    Inherited = true
)]
public sealed class SensitiveAttribute : Attribute;
