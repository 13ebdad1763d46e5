namespace Waverless.Processes.Support;

/// <summary>A node that tests share if they do not affect its process.</summary>
public sealed class FunctionsNode : IAsyncLifetime
{
    private const string Manifest = """
        fns:
          echo: {rpc: }
          fail: {rpc: }
          bad_payload: {rpc: }
          spin: {rpc: }
          spin_deaf: {rpc: }
          call: {rpc: }
          log: {rpc: }
          print: {rpc: }
          environment: {rpc: }
          files: {rpc: }
          trace: {rpc: }
          trace_state: {rpc: }
          folder: {rpc: }
          pid: {rpc: }
          get: {rpc: , kvs: {"item_{}": [get], "seen_item_{}": [get]}}
          scan: {rpc: , kvs: {"item_{}": [get]}}
          set: {rpc: , messages: , kvs: {"item_{}": [set]}}
          set_in_batch: {messages: , batch: {events: 3, within: 1m}, kvs: {"item_{}": [set]}}
          answer: {rpc: , kvs: {"item_{}": [set]}}
          answer_in_batch: {messages: , batch: {events: 3, within: 1m}, kvs: {"item_{}": [set]}}
          cgi: {http.post: {call: indirect, answer: cgi}, kvs: {"item_{}": [set]}}
          delete: {rpc: , kvs: {"item_{}": [delete]}}
          condition: {rpc: , kvs: {"once_{}": [set, get], "once_{}_never": [get]}}
          lock: {rpc: , kvs: {"count_{}": [set, get]}}
          enqueue: {rpc: , sends: [tested/set, tested/set_in_batch, tested/answer_in_batch]}
          on_set: {condition: {kv_set: 0}, kvs: {"item_{}": [get], "seen_item_{}": [set]}}
        env: {GREETING: hello}
        """;

    private ProcessNode? _node;

    internal ProcessNode Node
    {
        get
        {
            Requires.Processes();
            return _node!;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (!OperatingSystem.IsWindows())
        {
            _node = await ProcessNode.StartAsync(ProcessPackage.OfFunctions(Manifest));
        }
    }

    public ValueTask DisposeAsync() => _node?.DisposeAsync() ?? default;
}
