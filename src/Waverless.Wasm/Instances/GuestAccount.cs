using Waverless.Invocations;

namespace Waverless.Wasm.Instances;

/// <summary>Counts the buffers of a pooled guest context toward the app that is using them.</summary>
internal sealed class GuestAccount
{
    private INodeHost? _host;
    private long _scratchBytes;

    /// <summary>Changes the run. The memory of the previous run counts until its commit has ended.</summary>
    internal void Use(INodeHost? host) => (_host, _scratchBytes) = (host, 0);

    /// <inheritdoc cref="INodeHost.Hold"/>
    internal void Hold(long bytes) => _host?.Hold(bytes);

    /// <summary>Counts memory that only one host call needs. The run keeps its largest amount.</summary>
    internal void HoldScratch(long bytes)
    {
        if (bytes > _scratchBytes)
        {
            Hold(bytes - _scratchBytes);
            _scratchBytes = bytes;
        }
    }
}
