namespace Waverless.Functions;

/// <summary>
/// Marks personal data or a secret in the input or output of a function. The value is hidden in the
/// invocation history, in the function's log lines and in error messages.
/// </summary>
[AttributeUsage(
    AttributeTargets.Property | AttributeTargets.Parameter | AttributeTargets.Field,
    Inherited = true
)]
public sealed class SensitiveAttribute : Attribute;
