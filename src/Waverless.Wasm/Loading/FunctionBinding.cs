using System.Text;

namespace Waverless.Wasm.Loading;

/// <summary>Describes how a function is called. Created at deployment.</summary>
internal sealed class FunctionBinding
{
    /// <summary>Maximum number of results of a function. The results are ignored.</summary>
    internal const int ResultsMax = 16;

    internal FunctionBinding(string export, bool takesPayload, int resultCount, long memoryBytesMax)
    {
        ExportName = Encoding.UTF8.GetBytes(export);
        TakesPayload = takesPayload;
        SlotCount = Math.Max(takesPayload ? 2 : 0, resultCount);
        MemoryBytesMax = memoryBytesMax;
    }

    /// <summary>Name of the export in UTF-8.</summary>
    internal byte[] ExportName { get; }

    /// <summary>
    /// Whether the function has parameters for the address and the length of the payload.
    /// </summary>
    internal bool TakesPayload { get; }

    /// <summary>
    /// Length of the buffer that holds the arguments and results of a call: the argument count or the
    /// result count, whichever is larger.
    /// </summary>
    internal int SlotCount { get; }

    /// <summary>Maximum size of the instance's memory in bytes.</summary>
    internal long MemoryBytesMax { get; }
}
