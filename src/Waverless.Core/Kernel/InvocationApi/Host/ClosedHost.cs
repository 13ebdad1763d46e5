namespace Waverless.Invocations;

/// <summary>The exception for code that uses its host after the invocation has ended.</summary>
/// <remarks>Not a subclass, because programs can test for the exact type.</remarks>
internal static class ClosedHost
{
    public static ObjectDisposedException CreateException(
        string message = "The invocation has ended, and its host can no longer be used."
    ) => new(nameof(IInvocationHost), message);

    public static bool IsCauseOf(Exception failure) =>
        failure is ObjectDisposedException { ObjectName: nameof(IInvocationHost) };
}
