using System.Runtime.CompilerServices;

namespace Waverless.Apps;

/// <summary>A part of a feature. It implements seams, the interfaces that the kernel calls.</summary>
internal interface IPlugin
{
    /// <summary>Returns whether the plugin is in the plan of a function. Called at deployment.</summary>
    bool AppliesTo(DeployedFunction function) => true;
}

/// <summary>The plugins of a node, or those in the plan of one function.</summary>
/// <remarks>Thread-safe after the node is constructed.</remarks>
internal sealed class Plugins
{
    private static int s_seams;
    private IPlugin[] _all = [];
    private object?[] _bySeam = [];

    /// <summary>Adds plugins while the node is constructed. Each seam calls them in this order.</summary>
    public void Add(params ReadOnlySpan<IPlugin> plugins) =>
        (_all, _bySeam) = ([.. _all, .. plugins], []);

    /// <summary>Returns the plugins that implement a seam. The array must not be modified.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T[] Of<T>()
        where T : class, IPlugin
    {
        var (known, index) = (_bySeam, Seam<T>.Index);
        return index < known.Length && known[index] is { } found
            ? Unsafe.As<T[]>(found)
            : Select<T>();
    }

    /// <summary>Returns the first plugin that implements a seam, or null.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T? Find<T>()
        where T : class, IPlugin => Of<T>() is [var first, ..] ? first : null;

    public Plugins PlanOf(DeployedFunction function) =>
        new() { _all = Array.FindAll(_all, plugin => plugin.AppliesTo(function)) };

    // If two threads race, one entry is lost, and is selected again at its next use.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private T[] Select<T>()
    {
        var (known, index, found) = (_bySeam, Seam<T>.Index, _all.OfType<T>().ToArray());
        Array.Resize(ref known, Math.Max(known.Length, index + 1));
        known[index] = found;
        _bySeam = known;
        return found;
    }

    private static class Seam<T>
    {
        public static readonly int Index = Interlocked.Increment(ref s_seams) - 1;
    }
}
