using Waverless.Wasm.Components.Interfaces;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components;

/// <summary>The interfaces that components can import and export.</summary>
internal static class HostWorld
{
    internal static WitWorld Interfaces { get; } = Create();

    private static WitWorld Create()
    {
        var world = new WitWorld();
        world.Add("wasi:clocks/wall-clock@0.2", WallClockInterface.Declare);
        return world;
    }
}
