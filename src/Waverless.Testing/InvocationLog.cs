using System.Collections;
using Waverless.Apps;

namespace Waverless.Testing;

/// <summary>An immutable list of invocations in the order in which they ended.</summary>
public sealed class InvocationLog : IReadOnlyList<TestInvocation>
{
    private readonly TestInvocation[] _invocations;

    internal InvocationLog(TestInvocation[] invocations) => _invocations = invocations;

    /// <summary>Number of invocations.</summary>
    public int Count => _invocations.Length;

    /// <summary>Returns an invocation.</summary>
    /// <param name="index">Index, beginning with 0.</param>
    public TestInvocation this[int index] => _invocations[index];

    /// <summary>Returns the invocations of one function.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <exception cref="FormatException">The address is invalid.</exception>
    public IReadOnlyList<TestInvocation> Of(string function)
    {
        var address = FunctionAddress.Parse(function);
        return [.. _invocations.Where(invocation => invocation.Function == address)];
    }

    /// <inheritdoc/>
    public IEnumerator<TestInvocation> GetEnumerator() =>
        ((IEnumerable<TestInvocation>)_invocations).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
