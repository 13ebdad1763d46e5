using Waverless.Wasm.Components;
using Waverless.Wasm.Components.Interfaces;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Snapshots;

/// <summary>The handles that a component holds in its snapshot.</summary>
/// <remarks>
/// Standard streams and files of the package are opened again for each instance, with the streams and
/// pollables that C libraries keep for them. Other handles, such as those of the warm-up request that await
/// the guest's finalizers, can only be dropped.
/// </remarks>
internal sealed class SavedHandles
{
    private readonly (uint Handle, WitResource Type, Origin Origin, FileResource? File)[] _handles;

    internal SavedHandles(BinaryReader reader, ComponentPlan plan)
    {
        var types = TypesOf(plan);
        _handles = new (uint, WitResource, Origin, FileResource?)[reader.ReadInt32()];
        foreach (ref var saved in _handles.AsSpan())
        {
            saved = (
                reader.ReadUInt32(),
                types[reader.ReadInt32()],
                (Origin)reader.ReadByte(),
                null
            );
            saved.File = saved.Origin is Origin.File or Origin.FileInput
                ? new(OpenFile.Load(reader), reader.ReadUInt32())
                : null;
        }
    }

    private enum Origin : byte
    {
        Expired,
        Input,
        Output,
        Error,
        File,
        FileInput,
        InputPollable,
        ReadyPollable,
    }

    internal static void Save(GuestContext guest, BinaryWriter writer, ComponentPlan plan)
    {
        var (table, types) = (guest.States.Get<HandleTable>(), TypesOf(plan));
        writer.Write(table.Count);
        foreach (var (handle, type, value) in table.List())
        {
            var origin = value switch
            {
                StandardInput => Origin.Input,
                StandardOutput output => output.IsError ? Origin.Error : Origin.Output,
                FileResource { File.IsDurable: true } => Origin.File,
                FileInput { File.IsDurable: true } => Origin.FileInput,
                Pollable { Source: StandardInput } => Origin.InputPollable,
                Pollable { Source: StandardOutput or FileInput } => Origin.ReadyPollable,
                _ => Origin.Expired,
            };
            writer.Write(handle);
            writer.Write(types.IndexOf(type));
            writer.Write((byte)origin);
            if (origin is Origin.File or Origin.FileInput)
            {
                var file = value is FileInput input ? new(input.File) : (FileResource)value;
                file.File.Save(writer);
                writer.Write(file.Flags);
            }
        }
    }

    internal void Restore(GuestContext guest)
    {
        foreach (var (handle, type, origin, file) in _handles)
        {
            var value = origin switch
            {
                Origin.Input => new StandardInput(),
                Origin.Output or Origin.Error => new StandardOutput(origin == Origin.Error),
                Origin.File => new FileResource(file!.File.Copy(), file.Flags),
                Origin.FileInput => new FileInput(file!.File.Copy()),
                Origin.InputPollable => Pollable.For(new StandardInput()).As<Pollable>(),
                Origin.ReadyPollable => Pollable.At(0).As<Pollable>(),
                _ => HandleTable.Expired,
            };
            guest.States.Get<HandleTable>().Restore(handle, type, value);
        }
    }

    /// <summary>Lists the resource types in an order that is the same in every process.</summary>
    private static List<WitResource> TypesOf(ComponentPlan plan) =>
        [
            .. plan
                .Graph.Imports.Values.OfType<ItemSet>()
                .SelectMany(items => items.Values)
                .OfType<GuestResource>()
                .Select(resource => resource.Host!),
        ];
}
