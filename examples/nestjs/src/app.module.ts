import { Module } from "@nestjs/common";
import { Database } from "@app/database/database";
import { InvoicesController } from "@app/invoices/invoices.controller";
import { InvoicesService } from "@app/invoices/invoices.service";
import { Jobs } from "@app/jobs/jobs";

@Module({
  controllers: [InvoicesController],
  providers: [Database, InvoicesService, Jobs],
})
export class AppModule {}
