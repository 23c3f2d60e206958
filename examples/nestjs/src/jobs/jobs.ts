import {
  Injectable,
  Logger,
  OnApplicationBootstrap,
  OnModuleDestroy,
} from "@nestjs/common";
import { createClient } from "orrery-sdk/client";
import { createWorker, defineJob } from "orrery-sdk/worker";
import { InvoicesService } from "@app/invoices/invoices.service";

/** The queue wiring: the only file that knows Orrery. */
@Injectable()
export class Jobs implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly logger = new Logger(Jobs.name);
  private readonly orrery = {
    url: process.env.ORRERY_URL ?? "http://127.0.0.1:8080",
    key: process.env.ORRERY_KEY,
  };

  private readonly handler = defineJob({
    name: "send-invoice",
    retry: { attempts: 5, base: "1s" },
    run: (_ctx, { id }: { id: number }) => this.invoices.send(id),
  });

  private readonly client = createClient<{ "send-invoice": Jobs["handler"] }>(
    this.orrery,
  );
  /** Give each queue its own worker, so that slow jobs of one can't fill the slots of another. */
  private readonly worker = createWorker({
    ...this.orrery,
    name: "invoices",
    queues: ["invoices"],
    handlers: [this.handler],
    concurrency: 50,
    timeout: "10m",
    onWarning: (message) => this.logger.warn(message),
  });

  constructor(private readonly invoices: InvoicesService) {}

  async sendInvoice(id: number): Promise<void> {
    await this.client.submit("send-invoice", { id }, { queue: "invoices" });
  }

  onApplicationBootstrap(): Promise<void> {
    return this.worker.start();
  }

  /** Nest calls this before `onApplicationShutdown`, so running jobs can still use the pool. */
  onModuleDestroy(): Promise<void> {
    return this.worker.stop();
  }
}
