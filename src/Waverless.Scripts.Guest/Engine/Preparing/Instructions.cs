using System.Text;

namespace Waverless.Scripts.Engine;

/// <summary>Finds the methods and types that a translated method uses.</summary>
internal static unsafe class Instructions
{
    private static readonly Use[] Uses = new Use[1024];
    private static readonly byte[] Lengths = new byte[1024];

    private enum Use : byte
    {
        Unknown,
        None,
        Switch,
        Call,
        VirtualCall,
        Pointer,
        VirtualPointer,
        Construct,
        Allocate,
        AllocateFromValue,
        StaticField,
    }

    public static void Read(MonoMethod method, CallGraph graph)
    {
        var operands = method.Operands;
        var end = method.Code + (method.CodeBytes / sizeof(ushort));
        for (var at = method.Code; at < end; )
        {
            var use = Uses[*at];
            switch (use)
            {
                case Use.Unknown:
                    (Uses[*at], Lengths[*at]) = (Classify(*at), (byte)(Next(at) - at));
                    continue;
                case Use.Switch:
                    at = Next(at);
                    continue;
                case Use.Call:
                    graph.AddCall(new(operands[at[3]]));
                    break;
                case Use.VirtualCall:
                    graph.AddVirtualCall(new(operands[at[3]]), (short)at[4]);
                    break;
                case Use.Pointer:
                    graph.AddCall(new(operands[at[2]]));
                    break;
                case Use.VirtualPointer:
                    graph.AddVirtualCall(new(operands[at[3]]), slot: null);
                    break;
                case Use.Construct:
                    graph.AddCall(new(operands[at[3]]));
                    graph.AddInstance(new MonoMethod(operands[at[3]]).Class);
                    break;
                case Use.Allocate:
                    graph.AddInstance(MonoClass.OfTable(operands[at[2]]));
                    break;
                case Use.AllocateFromValue:
                    graph.AddInstance(MonoClass.OfTable(operands[at[3]]));
                    break;
                case Use.StaticField:
                    graph.AddStatics(MonoClass.OfTable(operands[at[2]]));
                    break;
            }

            at += Lengths[*at];
        }
    }

    private static ushort* Next(ushort* at) =>
        (ushort*)Mono.Call(MonoFunction.mono_interp_dis_mintop_len, (int)at);

    private static Use Classify(int opcode) =>
        Encoding.UTF8.GetString(
            Mono.Text(Mono.Call(MonoFunction.mono_interp_opname, opcode))
        ) switch
        {
            "switch" => Use.Switch,
            "call" or "newobj_vt" => Use.Call,
            "callvirt.fast" => Use.VirtualCall,
            "ldftn" => Use.Pointer,
            "ldvirtftn" => Use.VirtualPointer,
            "newobj" or "newobj_slow" => Use.Construct,
            "newobj_inlined" => Use.Allocate,
            "box" or "box.vt" or "box.ptr" or "newarr" => Use.AllocateFromValue,
            "ldsfld.o" or "ldsfld.vt" or "ldsfld.i4" or "ldsfld.u1" or "ldsflda" => Use.StaticField,
            _ => Use.None,
        };
}
