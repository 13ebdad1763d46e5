using System.Buffers.Binary;
using Waverless.Invocations;

namespace Waverless.Wasm.Instances;

/// <summary>
/// The guest's linear memory during one host call. Every range is checked against the current size
/// with 64-bit arithmetic, so that no address from the guest can overflow or be outside of the
/// memory.
/// </summary>
internal readonly unsafe ref struct GuestMemory(byte* start, ulong length)
{
    internal ulong Length => length;

    /// <summary>
    /// Returns whether a range is inside the guest's memory. The guest supplies the address and the
    /// count as unsigned numbers.
    /// </summary>
    internal bool Contains(uint address, uint count) => (ulong)address + count <= length;

    /// <summary>Returns a range that the guest specified with signed 32-bit integers.</summary>
    /// <param name="address">Start address. It is interpreted as unsigned.</param>
    /// <param name="count">Length in bytes. Negative values are rejected.</param>
    /// <param name="function">Name of the host function, for the error message.</param>
    /// <param name="argument">Name of the argument, for the error message.</param>
    /// <exception cref="GuestFaultException">The range is not inside the memory.</exception>
    internal Span<byte> Range(int address, int count, string function, string argument)
    {
        if (count < 0 || !Contains((uint)address, (uint)count))
        {
            throw OutOfBounds(address, count, function, argument);
        }

        return new Span<byte>(start + (uint)address, count);
    }

    /// <summary>Writes an integer to an address that the guest specified.</summary>
    internal void WriteInt32(int address, int value, string function, string argument) =>
        BinaryPrimitives.WriteInt32LittleEndian(
            Range(address, sizeof(int), function, argument),
            value
        );

    /// <summary>Returns a range that <see cref="Contains"/> has already accepted.</summary>
    internal Span<byte> Slice(uint address, uint count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((ulong)address + count, length);
        return new Span<byte>(start + address, checked((int)count));
    }

    /// <summary>Returns a hint if an invalid address is just below zero. Empty for other addresses.</summary>
    /// <remarks>C and Rust keep a stack at the start of the memory, which grows downwards.</remarks>
    internal static string ExplainAddress(uint address) =>
        address >= 0xFF00_0000
            ? " The guest's own stack may have overflowed. Move large variables to the heap, or link with a "
                + "larger '-z stack-size'."
            : "";

    private GuestFaultException OutOfBounds(
        int address,
        int count,
        string function,
        string argument
    ) =>
        new(
            InvocationStatus.Trapped,
            $"{function}: {argument} refers to {count} bytes at address {(uint)address}; expected "
                + $"a range within the guest's memory of {length} bytes."
                + ExplainAddress((uint)address)
        );
}
