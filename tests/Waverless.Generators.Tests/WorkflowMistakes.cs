namespace Waverless.Generators;

/// <summary>Workflow code that the analyzer reports.</summary>
public static class WorkflowMistakes
{
    /// <summary>The rules that are errors where the mistake is certain.</summary>
    public static string[] Errors =>
        ["WVL022", "WVL023", "WVL027", "WVL028", "WVL029", "WVL033", "WVL035"];

    /// <summary>Rule, statements of a workflow, the reported code, and a part of the message.</summary>
    public static TheoryData<string, string, string, string> All =>
        new()
        {
            { "WVL022", "_ = DateTime.Now;", "DateTime.Now", "use 'flow.Now'" },
            { "WVL022", "_ = DateTime.UtcNow.Date;", "DateTime.UtcNow", "'DateTime.UtcNow'" },
            { "WVL022", "_ = DateTime.Today;", "DateTime.Today", "flow.Now" },
            { "WVL022", "_ = DateTimeOffset.UtcNow;", "DateTimeOffset.UtcNow", "flow.Now" },
            { "WVL022", "_ = time.GetUtcNow();", "time.GetUtcNow()", "flow.Now" },
            { "WVL022", "_ = time.GetElapsedTime(1);", "time.GetElapsedTime(1)", "flow.Now" },
            { "WVL022", "_ = Stopwatch.StartNew().Elapsed;", "Stopwatch.StartNew()", "flow.Now" },
            { "WVL022", "_ = _uptime.Elapsed;", "_uptime.Elapsed", "flow.Now" },
            { "WVL022", "_ = Environment.TickCount64;", "Environment.TickCount64", "flow.Now" },
            { "WVL023", "_ = Guid.NewGuid();", "Guid.NewGuid()", "use 'flow.NewGuid()'" },
            { "WVL023", "_ = Guid.CreateVersion7();", "Guid.CreateVersion7()", "flow.NewGuid()" },
            {
                "WVL023",
                "Func<Guid> next = Guid.NewGuid; next();",
                "Guid.NewGuid",
                "flow.NewGuid()"
            },
            { "WVL023", "_ = new Random().Next();", "new Random()", "'new Random'" },
            { "WVL023", "_ = Random.Shared.Next();", "Random.Shared", "use 'flow.Random'" },
            { "WVL023", "_ = _random.Next();", "_random.Next()", "use 'flow.Random'" },
            {
                "WVL023",
                "_ = RandomNumberGenerator.GetInt32(9);",
                "RandomNumberGenerator.GetInt32(9)",
                "flow.Step"
            },
            { "WVL024", "await Task.Delay(1);", "Task.Delay(1)", "use 'await flow.Sleep(time)'" },
            {
                "WVL028",
                "var n = 0; await flow.Step(id, async () => { n++; });",
                "n++",
                "return the value"
            },
            {
                "WVL028",
                "await flow.Step(id, async () => { ids[0] = id; });",
                "ids[0] = id",
                "'ids'"
            },
            { "WVL029", "_ = flow.Step(id, Pay);", "flow.Step(id, Pay)", "await it" },
            {
                "WVL028",
                "var all = new List<int>(); await flow.Step(id, async () => all.Add(1));",
                "all.Add(1)",
                "'all'"
            },
            { "WVL029", "var task = flow.Step(id, Pay);", "flow.Step(id, Pay)", "await it" },
            { "WVL029", "_ = Flows.Notify(flow, id);", "Flows.Notify(flow, id)", "await it" },
            {
                "WVL029",
                "ids.ToList().ForEach(async one => await flow.Step(one, Pay));",
                "flow.Step(one, Pay)",
                "await it"
            },
            { "WVL030", "_ = Limit;", "Limit", "flow.Step" },
            { "WVL030", "Seen.Add(id);", "Seen.Add(id)", "'Seen'" },
            {
                "WVL031",
                "var all = new List<Task> { flow.WaitForEvent(id) }; await Task.WhenAny(all);",
                "flow.WaitForEvent(id)",
                "flow.Race"
            },
            {
                "WVL031",
                "var e = flow.WaitForEvent(id); await flow.Race(() => e, () => flow.Sleep(day));",
                "flow.WaitForEvent(id)",
                "flow.Race"
            },
            {
                "WVL026",
                "await flow.Race(() => http.GetAsync(id), () => flow.Sleep(day));",
                "http.GetAsync(id)",
                "flow.Step"
            },
            { "WVL035", "_ = id.GetHashCode();", "id.GetHashCode()", "SHA256" },
            {
                "WVL033",
                "List<Task> l = []; for (var i = 0; i < 3; i++) l.Add(flow.Step(id, async () => i));",
                "i",
                "copy the variable"
            },
            {
                "WVL045",
                "var r = await flow.Call(\"pay\"); await flow.Step(\"mail\", Pay); "
                    + "flow.OnFailure(() => flow.Call(id, r));",
                "flow.OnFailure(() => flow.Call(id, r))",
                "result of 'pay', but is added only after 'mail', which lies in between; declare "
                    + "the compensation with its step in 'flow.Compensable'"
            },
            { "WVL027", "_ = flow.IdempotencyKey;", "flow.IdempotencyKey", "inside the step" },
            {
                "WVL115",
                "await flow.WaitForEvent<bool>(id, day);",
                "flow.WaitForEvent<bool>(id, day)",
                "wait for 'bool?'"
            },
            { "WVL030", "s_runs++;", "s_runs", "flow.Step" },
            {
                "WVL031",
                "await Task.WhenAny(flow.WaitForEvent(id), flow.Sleep(day));",
                "flow.WaitForEvent(id)",
                "flow.Race"
            },
            {
                "WVL031",
                "var e = flow.WaitForEvent(id); await Task.WhenAny(e, flow.Sleep(day));",
                "flow.WaitForEvent(id)",
                "flow.Race"
            },
            {
                "WVL036",
                "var s = new CancellationTokenSource(); await s.CancelAsync();",
                "s.CancelAsync()",
                "'Cancel'"
            },
            { "WVL024", "Thread.Sleep(1);", "Thread.Sleep(1)", "flow.Sleep" },
            { "WVL024", "_ = new PeriodicTimer(day);", "new PeriodicTimer(day)", "flow.Sleep" },
            { "WVL024", "await Task.Run(() => 1);", "Task.Run(() => 1)", "flow.Step" },
            {
                "WVL024",
                "Parallel.For(0, 2, _ => { });",
                "Parallel.For(0, 2, _ => { })",
                "WhenAll"
            },
            { "WVL024", "_ = ids.AsParallel().Count();", "ids.AsParallel()", "WhenAll" },
            {
                "WVL024",
                "var t = flow.Call(id); await t.WaitAsync(day);",
                "t.WaitAsync(day)",
                "WhenAny"
            },
            {
                "WVL024",
                "await flow.Sleep(day).ContinueWith(_ => 1);",
                "flow.Sleep(day).ContinueWith(_ => 1)",
                "await the task"
            },
            {
                "WVL024",
                "_ = new CancellationTokenSource(day);",
                "new CancellationTokenSource(day)",
                "WhenAny"
            },
            { "WVL025", "_ = flow.Call(id).Result;", "flow.Call(id).Result", "use 'await'" },
            { "WVL025", "flow.Sleep(day).Wait();", "flow.Sleep(day).Wait()", "use 'await'" },
            {
                "WVL025",
                "Flows.Notify(flow, id).Wait();",
                "Flows.Notify(flow, id).Wait()",
                "await"
            },
            { "WVL025", "var t = flow.Call(id); _ = t.Result;", "t.Result", "use 'await'" },
            {
                "WVL025",
                "var t = flow.Call(id); t.GetAwaiter().GetResult();",
                "t.GetAwaiter().GetResult()",
                "use 'await'"
            },
            {
                "WVL025",
                "var t = flow.Call(id); Task.WhenAll(t, t).Wait();",
                "Task.WhenAll(t, t).Wait()",
                "use 'await'"
            },
            { "WVL025", "Task.WaitAll(flow.Call(id));", "Task.WaitAll(flow.Call(id))", "WhenAll" },
            {
                "WVL026",
                "await http.GetAsync(id);",
                "http.GetAsync(id)",
                "move it into 'flow.Step'"
            },
            { "WVL026", "http.Send(new());", "http.Send(new())", "'HttpClient.Send'" },
            {
                "WVL026",
                "await http.GetFromJsonAsync<int>(id);",
                "http.GetFromJsonAsync<int>(id)",
                "Step"
            },
            { "WVL026", "_ = File.ReadAllText(id);", "File.ReadAllText(id)", "flow.Step" },
            {
                "WVL026",
                "await File.OpenText(id).ReadLineAsync();",
                "File.OpenText(id)",
                "flow.Step"
            },
            { "WVL026", "_ = new FileInfo(id).Exists;", "new FileInfo(id).Exists", "flow.Step" },
            { "WVL026", "_ = new StreamReader(id);", "new StreamReader(id)", "flow.Step" },
            { "WVL026", "stream.WriteByte(1);", "stream.WriteByte(1)", "flow.Step" },
            { "WVL026", "sql.Open();", "sql.Open()", "flow.Step" },
            { "WVL026", "db.SaveChanges();", "db.SaveChanges()", "flow.Step" },
            { "WVL026", "_ = db.Orders.Any();", "db.Orders", "flow.Step" },
            { "WVL026", "await store.GetTextAsync(id);", "store.GetTextAsync(id)", "flow.Write" },
            {
                "WVL026",
                "await invoker.InvokeAsync(request);",
                "invoker.InvokeAsync(request)",
                "flow.Call"
            },
            {
                "WVL026",
                "await bank.PayAsync(flow.Id);",
                "bank.PayAsync(flow.Id)",
                "'IBank.PayAsync'"
            },
            {
                "WVL026",
                "_ = bank.PayAsync(id, flow.CancellationToken);",
                "bank.PayAsync(id, flow.CancellationToken)",
                "flow.Step"
            },
            {
                "WVL026",
                "var b = flow.Services.GetRequiredService<IBank>(); await b.PayAsync(id);",
                "b.PayAsync(id)",
                "flow.Step"
            },
            {
                "WVL026",
                "await Task.WhenAll(ids.Select(i => bank.PayAsync(i)));",
                "bank.PayAsync(i)",
                "Step"
            },
            { "WVL026", "await Task.WhenAll(ids.Select(http.GetAsync));", "http.GetAsync", "Step" },
            {
                "WVL026",
                "await foreach (var r in bank.ListAsync()) { }",
                "bank.ListAsync()",
                "Step"
            },
            { "WVL026", "await _ready.Task;", "await _ready.Task", "flow.WaitForEvent" },
            { "WVL026", "await _gate.WaitAsync();", "_gate.WaitAsync()", "flow.Step" },
            {
                "WVL026",
                "flow.OnFailure(() => bank.PayAsync(id));",
                "bank.PayAsync(id)",
                "flow.Step"
            },
            {
                "WVL022",
                "await Flows.Twice(async () => _ = DateTime.Now);",
                "DateTime.Now",
                "flow.Now"
            },
            {
                "WVL022",
                "_ = Late(); bool Late() => DateTime.Now.Hour > 9;",
                "DateTime.Now",
                "flow.Now"
            },
            { "WVL022", "var now = () => DateTime.Now; _ = now();", "DateTime.Now", "flow.Now" },
            {
                "WVL023",
                "await flow.Step($\"{Guid.NewGuid()}\", Pay);",
                "Guid.NewGuid()",
                "flow.NewGuid"
            },
            {
                "WVL026",
                "await flow.Step(id, Run); await Run(); Task Run() => bank.PayAsync(id);",
                "bank.PayAsync(id)",
                "flow.Step"
            },
            {
                "WVL024",
                "await Run(async () => { await flow.Call(id); Thread.Sleep(1); }); "
                    + "Task Run(Func<Task> f) => f();",
                "Thread.Sleep(1)",
                "flow.Sleep"
            },
            { "WVL027", "await flow.Step(id, () => flow.Call(id));", "flow.Call(id)", "throws" },
            {
                "WVL027",
                "await flow.Step(id, _ => flow.Step(id, Pay));",
                "flow.Step(id, Pay)",
                "throws"
            },
            {
                "WVL027",
                "await flow.Step(id, Run); Task Run() => flow.Sleep(day);",
                "flow.Sleep(day)",
                "before or after the step"
            },
            {
                "WVL027",
                "await flow.Step(id, async () => flow.Write(new()));",
                "flow.Write(new())",
                "throws"
            },
            {
                "WVL027",
                "await flow.Step(id, async () => flow.OnFailure(Pay));",
                "flow.OnFailure(Pay)",
                "throws"
            },
            {
                "WVL027",
                "await flow.Step(id, async () => flow.Changed(id));",
                "flow.Changed(id)",
                "throws"
            },
            {
                "WVL027",
                "await flow.Step(id, () => bank.PayAsync($\"{flow.NewGuid()}\"));",
                "flow.NewGuid()",
                "get the value before the step"
            },
            {
                "WVL027",
                "await flow.Step(id, async () => flow.Random.Next());",
                "flow.Random",
                "before"
            },
            {
                "WVL027",
                "await flow.Step(id, async () => flow.ContinueAsNew(1));",
                "flow.ContinueAsNew(1)",
                "after the step"
            },
            {
                "WVL027",
                "await flow.Step(id, async () => flow.Version(2));",
                "flow.Version(2)",
                "throws"
            },
        };
}
