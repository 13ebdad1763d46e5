using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Model;

/// <summary>A resource type that the host implements.</summary>
/// <remarks>
/// If the object behind a handle is <see cref="IDisposable"/>, it is disposed when the guest
/// drops the handle or the invocation ends, and <c>Dispose</c> must not throw. A handle that the guest passes
/// as <c>own</c> is neither dropped nor disposed: the object then belongs to the host function.
/// </remarks>
internal abstract class WitResource(string name)
{
    private static uint _lastId;

    internal string Name => name;

    /// <summary>Identifies the type in Wasmtime's component API.</summary>
    internal uint Id { get; } = Interlocked.Increment(ref _lastId);

    /// <summary>Called when the guest drops a handle, but not at the end of the invocation.</summary>
    internal virtual void OnDrop(GuestContext guest, object value) { }
}

/// <summary>An imported resource type that the host lacks, and of which no handle exists.</summary>
internal sealed class UnknownResource(string name) : WitResource(name);

/// <summary>A resource type whose handles refer to objects of the type <typeparamref name="T"/>.</summary>
internal sealed class WitResource<T>(
    WitInterface owner,
    string name,
    Action<GuestContext, T>? onDrop
) : WitResource(name)
    where T : class
{
    /// <summary>Declares the constructor, with parameters such as <c>(headers: fields)</c>.</summary>
    internal WitResource<T> Constructor(string parameters, WitCall call)
    {
        owner.Function($"[constructor]{Name}", $"{parameters} -> {Name}", call);
        return this;
    }

    /// <summary>Declares a method. The signature does not include <c>self</c>.</summary>
    internal WitResource<T> Method(string name, string signature, WitMethod<T> call)
    {
        owner.Function(
            $"[method]{Name}.{name}",
            WithSelf(signature),
            (guest, arguments) => call(guest, arguments[0].As<T>(), arguments[1..])
        );
        return this;
    }

    /// <summary>Declares a method that waits. Only the call's arguments include <c>self</c>.</summary>
    internal WitResource<T> AsyncMethod(string name, string signature, WitAsyncCall call)
    {
        owner.AsyncFunction($"[method]{Name}.{name}", WithSelf(signature), call);
        return this;
    }

    internal WitResource<T> Static(string name, string signature, WitCall call)
    {
        owner.Function($"[static]{Name}.{name}", signature, call);
        return this;
    }

    internal override void OnDrop(GuestContext guest, object value) =>
        onDrop?.Invoke(guest, (T)value);

    private string WithSelf(string signature)
    {
        var start = signature.IndexOf('(', StringComparison.Ordinal) + 1;
        return signature.Insert(
            start,
            $"self: borrow<{Name}>{(signature[start] == ')' ? "" : ", ")}"
        );
    }
}
