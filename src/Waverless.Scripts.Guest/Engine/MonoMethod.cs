using System.Reflection;

namespace Waverless.Scripts.Engine;

/// <summary>The interpreter's record of a method, which Mono calls <c>InterpMethod</c>.</summary>
/// <remarks>The interpreter translates a method's IL to its own code before the first run.</remarks>
internal readonly unsafe struct MonoMethod(int address)
{
    private const int InflatedBit = 0x1000;

    public int Address => address;

    public MonoClass Class => new(Mono.At(Metadata + 8));

    public ReadOnlySpan<byte> Name => Mono.Text(Mono.At(Metadata + 16));

    /// <summary>Whether the method or its type has type arguments.</summary>
    public bool IsGeneric => (Mono.At(Metadata + 20) & InflatedBit) != 0;

    /// <summary>Whether Mono or a <c>DynamicMethod</c> has generated the IL.</summary>
    public bool IsWrapper => (Mono.At(Metadata + 20) & MonoPatch.WrapperBits) != 0;

    public bool IsAbstract => (Mono.At(Metadata) & (int)MethodAttributes.Abstract) != 0;

    /// <summary>A number that all instances of a generic method share.</summary>
    public int Definition => IsGeneric ? Mono.At(Metadata + 40) : Metadata;

    public bool IsTranslated
    {
        get => Mono.At(address + 88) != 0;
        set => Mono.At(address + 88) = value ? 1 : 0;
    }

    /// <summary>A mark in the counter of calls, which Mono does not use while tiering is off.</summary>
    public bool IsVisited
    {
        get => Mono.At(address + 120) != 0;
        set => Mono.At(address + 120) = value ? 1 : 0;
    }

    public ushort* Code => (ushort*)Mono.At(address + 8);

    public int CodeBytes => Mono.At(address + 56) is not 0 and var info ? Mono.At(info + 16) : 0;

    /// <summary>
    /// The methods, virtual tables and other addresses that instructions refer to by index.
    /// </summary>
    public int* Operands => (int*)Mono.At(address + 20);

    private int Metadata => Mono.At(address);

    public static MonoMethod Of(MethodBase method) => FromMetadata((int)method.MethodHandle.Value);

    public static MonoMethod FromMetadata(int metadata) =>
        new(Mono.Call(MonoFunction.mono_interp_get_imethod, metadata));

    /// <summary>Returns the translated methods that are not marked as visited.</summary>
    public static List<MonoMethod> FindUnvisited()
    {
        // Generic instances have a memory pool of their own. Each pool has a hash table of methods.
        var generic = Of(new Func<int[]>(Array.Empty<int>).Method);
        int[] pools =
        [
            Mono.At(Mono.Call(MonoFunction.mono_alc_get_default) + 12),
            Mono.At(generic.Metadata + 52),
        ];
        var found = new List<MonoMethod>();
        foreach (var pool in pools.Distinct())
        {
            var table = Mono.At(pool + 64) + 200;
            foreach (var first in new Span<int>((int*)Mono.At(table + 20), Mono.At(table + 12)))
            {
                for (var next = first; next != 0; next = Mono.At(next + 4))
                {
                    if (new MonoMethod(next) is { IsVisited: false, IsTranslated: true } method)
                    {
                        found.Add(method);
                    }
                }
            }
        }

        return found;
    }

    public MethodBase Reflect() =>
        MethodBase.GetMethodFromHandle(
            RuntimeMethodHandle.FromIntPtr(Metadata),
            Class.Type.TypeHandle
        )!;

    public static void ForbidInlining(int metadata) =>
        Mono.At(metadata) |= (int)MethodImplAttributes.NoInlining << 16;

    /// <summary>Translates the method without running it. Returns false if the method is invalid.</summary>
    public bool Translate()
    {
        Mono.At(MonoPatch.PermitAddress) = address;
        Mono.TryCall(MonoFunction.interp_compile_interp_method, Metadata);
        Mono.At(MonoPatch.PermitAddress) = 0;
        return IsTranslated;
    }

    /// <summary>
    /// Gives this method the code of a static method without exception handlers. The parameters must match,
    /// starting with the instance. No caller of this method may have been translated.
    /// </summary>
    public void Redirect(MonoMethod other)
    {
        if (!Translate() || !other.Translate())
        {
            throw new InvalidProgramException($"{Reflect()} cannot be redirected.");
        }

        ForbidInlining(Metadata);

        // Code, handlers, operands, locals, debug data, frame sizes and the frame's map of references.
        foreach (var offset in (ReadOnlySpan<int>)[8, 16, 20, 24, 32, 56, 72, 76, 80, 84, 108, 116])
        {
            Mono.At(address + offset) = Mono.At(other.Address + offset);
        }
    }
}

/// <summary>Mono's record of a type.</summary>
internal readonly struct MonoClass(int address)
{
    public int Address => address;

    public int Image => Mono.At(address + 36);

    public ReadOnlySpan<byte> Name => Mono.Text(Mono.At(address + 40));

    /// <summary>Whether the type belongs to the script that is being prepared.</summary>
    public bool IsGuarded => (Mono.At(Image) & MonoPatch.GuardBit) != 0;

    public Type Type => Type.GetTypeFromHandle(RuntimeTypeHandle.FromIntPtr(address + 112))!;

    /// <summary>The virtual table. 0 if the type is invalid.</summary>
    public int Table => Mono.TryCall(MonoFunction.mono_class_vtable_checked, address);

    /// <summary>The base class. Its address is 0 if there is none.</summary>
    public MonoClass Parent => new(Mono.At(address + 28));

    /// <summary>Addresses of all interfaces of a type that has a virtual table.</summary>
    public unsafe ReadOnlySpan<int> Interfaces =>
        new((int*)Mono.At(address + 72), (ushort)Mono.At(address + 68));

    public static MonoClass OfTable(int table) => new(Mono.At(table));
}
