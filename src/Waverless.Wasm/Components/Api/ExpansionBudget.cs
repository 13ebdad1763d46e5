using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Api;

/// <summary>Limits the native memory that the lists of all component API calls take. Thread-safe.</summary>
/// <param name="elementsMax">Maximum number of list elements. Each byte counts as one.</param>
internal sealed class ExpansionBudget(long elementsMax)
{
    // Wasmtime holds each element twice: as a C value and as a Rust value.
    private const int ElementBytes = 80;

    private long _elements;

    /// <summary>The budget of the process: a quarter of its memory.</summary>
    internal static ExpansionBudget Shared { get; } =
        new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4 / ElementBytes);

    /// <exception cref="GuestFaultException">The elements do not fit.</exception>
    internal void Reserve(long elements)
    {
        if (Interlocked.Add(ref _elements, elements) > elementsMax)
        {
            Release(elements);
            throw new GuestFaultException(
                InvocationStatus.Overloaded,
                $"Composed components are passing more than {elementsMax} bytes and list elements at "
                    + "once. Pass large values in parts, or lower 'limits: concurrency'."
            );
        }
    }

    internal void Release(long elements) => Interlocked.Add(ref _elements, -elements);
}
