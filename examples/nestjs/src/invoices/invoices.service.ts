import { setTimeout as sleep } from "node:timers/promises";
import { Injectable, Logger } from "@nestjs/common";
import { Database } from "@app/database/database";

export interface Invoice {
  id: number;
  customer: string;
  sent_at: Date | null;
}

@Injectable()
export class InvoicesService {
  private readonly logger = new Logger(InvoicesService.name);

  constructor(private readonly database: Database) {}

  async create(customer: string): Promise<Invoice> {
    const sql = "INSERT INTO invoices (customer) VALUES ($1) RETURNING *";
    return (await this.database.pool.query<Invoice>(sql, [customer])).rows[0];
  }

  async list(): Promise<Invoice[]> {
    return (await this.database.pool.query<Invoice>(
      "SELECT * FROM invoices ORDER BY id",
    )).rows;
  }

  async send(id: number): Promise<void> {
    await sleep(1000); // Your call to a mail service goes here.
    await this.database.pool.query(
      "UPDATE invoices SET sent_at = now() WHERE id = $1",
      [id],
    );
    this.logger.log(`Sent invoice ${id}`);
  }
}
